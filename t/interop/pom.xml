<?xml version="1.0" encoding="UTF-8"?>
<!--
Maven project for the interoperability tests. The script "run" uses it to fetch
Apache BookKeeper, compile the sources in java/ and write the class path.

Each profile selects a BookKeeper version. Profile bk-4.17.3, the reference
version, compiles every package except old, hedwig and pulsar. Profile bk-pulsar
adds Pulsar's metadata driver for the package pulsar. The other profiles
compile only old and harness. Profile bk-4.3.2 adds hedwig, with Apache's hub and
its client, and omits the classes whose names start with "Later".
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
    xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
    xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>bk</groupId>
  <artifactId>interop</artifactId>
  <version>1</version>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>25</maven.compiler.release>
    <folder>${bookkeeper}</folder>
    <mdep.outputFile>${project.build.directory}/classpath</mdep.outputFile>
  </properties>

  <dependencies>
    <dependency>
      <groupId>junit</groupId>
      <artifactId>junit</artifactId>
      <version>4.13.2</version>
    </dependency>
    <dependency>
      <groupId>org.apache.bookkeeper</groupId>
      <artifactId>bookkeeper-server</artifactId>
      <version>${bookkeeper}</version>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>java</sourceDirectory>
    <directory>../../build/interop/${folder}</directory>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
        <configuration>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>-Xlint:all,-deprecation,-processing,-classfile,-try,-serial</arg>
            <arg>-proc:none</arg>
          </compilerArgs>
          <excludes>
            <exclude>${others}</exclude>
          </excludes>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>bk-4.17.3</id>
      <properties>
        <bookkeeper>4.17.3</bookkeeper>
        <others>%regex[(old|hedwig|pulsar)/.*]</others>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.apache.bookkeeper</groupId>
          <artifactId>bookkeeper-benchmark</artifactId>
          <version>4.17.3</version>
        </dependency>
        <dependency>
          <groupId>org.apache.logging.log4j</groupId>
          <artifactId>log4j-core</artifactId>
          <version>2.18.0</version>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>bk-pulsar</id>
      <properties>
        <bookkeeper>4.17.3</bookkeeper>
        <folder>pulsar</folder>
        <others>%regex[^(?!pulsar/|harness/|peer/).*]</others>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.apache.pulsar</groupId>
          <artifactId>pulsar-metadata</artifactId>
          <version>4.2.4</version>
        </dependency>
        <dependency>
          <groupId>org.apache.bookkeeper.http</groupId>
          <artifactId>vertx-http-server</artifactId>
          <version>4.17.3</version>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>bk-4.10.0</id>
      <properties>
        <bookkeeper>4.10.0</bookkeeper>
        <others>%regex[^(?!old/|harness/).*]</others>
      </properties>
      <!-- The default ZooKeeper 3.4 client cannot connect on a current Java. -->
      <dependencies>
        <dependency>
          <groupId>org.apache.zookeeper</groupId>
          <artifactId>zookeeper</artifactId>
          <version>3.9.6</version>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>bk-4.8.2</id>
      <properties>
        <bookkeeper>4.8.2</bookkeeper>
        <others>%regex[^(?!old/|harness/).*]</others>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.apache.zookeeper</groupId>
          <artifactId>zookeeper</artifactId>
          <version>3.9.6</version>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>bk-4.3.2</id>
      <properties>
        <bookkeeper>4.3.2</bookkeeper>
        <others>%regex[^(?!old/|hedwig/|harness/).*|old/Later.*]</others>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.apache.bookkeeper</groupId>
          <artifactId>hedwig-server</artifactId>
          <version>4.3.2</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
