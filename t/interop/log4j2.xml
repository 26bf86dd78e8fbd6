<?xml version="1.0" encoding="UTF-8"?>
<Configuration status="error">
  <Appenders>
    <Console name="log" target="SYSTEM_ERR">
      <PatternLayout pattern="%d{HH:mm:ss.SSS} %-5level %c{1} - %msg%notEmpty{ %X}%n%ex{8}"/>
    </Console>
  </Appenders>
  <Loggers>
    <Logger name="org.apache.bookkeeper.client.RackawareEnsemblePlacementPolicyImpl" level="error"/>
    <Logger name="org.apache.bookkeeper.client.BookKeeper" level="error"/>
    <Logger name="org.apache.bookkeeper.benchmark" level="info"/>
    <Root level="warn"><AppenderRef ref="log"/></Root>
  </Loggers>
</Configuration>
