/*
 * zk_log.c - log the ZooKeeper client's messages. Identical messages are logged
 * at most once a minute.
 */
#include "meta/zk/zk_log.h"

#include "base/log/log.h"
#include "loop/core/loop.h"
#include "meta/zk/zk_client.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define REMEMBERED 16
#define INTERVAL (60 * BK_SECOND)

/* A recently logged message of the ZooKeeper client, remembered in order to
 * suppress repetitions. All client handles in a thread share one table of these
 * messages, because the client's log callback has no argument that identifies
 * the handle. */
struct recent_message {
	uint64_t hash; /* 0 if the slot is unused */
	int64_t since; /* when the message was last logged */
	/* Number of repetitions that were suppressed since the message was last
	 * logged. */
	unsigned suppressed;
};

/* Return an FNV-1a hash that treats all digits as equal, so that messages that
 * differ only in ports or times count as repetitions. */
static uint64_t
hash_text(const char *text, size_t len)
{
	uint64_t h = 0xcbf29ce484222325;
	char c;

	for (size_t i = 0; i < len; i++) {
		c = text[i] >= '0' && text[i] <= '9' ? '0' : text[i];
		h = (h ^ (unsigned char)c) * 0x100000001b3;
	}
	return (h | 1);
}

static struct recent_message *
find_slot(uint64_t hash)
{
	static thread_local struct recent_message memory[REMEMBERED];
	struct recent_message *oldest = &memory[0];

	for (size_t i = 0; i < REMEMBERED; i++) {
		if (memory[i].hash == hash)
			return (&memory[i]);
		if (memory[i].since < oldest->since)
			oldest = &memory[i];
	}
	*oldest = (struct recent_message){hash, 0, 0};
	return (oldest);
}

/* Log only the message part of a line from the ZooKeeper client. The line has
 * the form "date time,ms:pid:ZOO_LEVEL@function@line: message". */
void
bk_zk_log(const char *line)
{
	const char *text, *place;
	int64_t now = bk_clock_now();
	struct recent_message *recent_message;
	size_t len;

	place = strstr(line, ":ZOO_");
	text = place == NULL ? NULL : strstr(place + 5, ": ");
	text = text == NULL ? line : text + 2;
	len = strcspn(text, "\n");
	recent_message = find_slot(hash_text(text, len));
	if (recent_message->since != 0 &&
	    now - recent_message->since < INTERVAL) {
		recent_message->suppressed++;
		return;
	}
	if (recent_message->suppressed > 0)
		bk_log(BK_LOG_DEBUG, "zookeeper: %.*s (%u more times)",
		    (int)len, text, recent_message->suppressed);
	else
		bk_log(BK_LOG_DEBUG, "zookeeper: %.*s", (int)len, text);
	recent_message->since = now;
	recent_message->suppressed = 0;
}

void
bk_zk_log_level(void)
{
	if (bk_log_shows(BK_LOG_DEBUG))
		zoo_set_debug_level(ZOO_LOG_LEVEL_INFO);
	else
		zoo_set_debug_level((ZooLogLevel)0);
}
