/* hub_plaintext.h - how a client treats an unencrypted TCP connection to a hub. */
#ifndef BK_HUB_PLAINTEXT_H
#define BK_HUB_PLAINTEXT_H

enum bk_hub_plaintext {
	BK_HUB_PLAINTEXT_ALLOW,
	BK_HUB_PLAINTEXT_WARN,
	BK_HUB_PLAINTEXT_REFUSE,
};

#endif
