# Builds the examples of libbk as a user would: outside the checkout, and against
# an installed library. Load common.bash first.
# shellcheck shell=bash disable=SC2154

# install_library FOLDER: installs libbk and its examples with the prefix FOLDER,
# and lets pkg-config and the dynamic linker find it. Sets $examples to their folder.
install_library() {
	env -u MAKEFLAGS make -s -C "$top" -o all BUILD="$build" install-library \
	    PREFIX="$1" || return
	export PKG_CONFIG_PATH=$1/lib/pkgconfig LD_LIBRARY_PATH=$1/lib
	export examples=$1/share/doc/bk/examples/libbk
}

# build_kv SOURCE PROGRAM: compiles the key-value server with the shared library.
build_kv() {
	# shellcheck disable=SC2046 # a list of options
	cc -Wall -Wextra -Werror -o "$2" "$1" $(pkg-config --cflags --libs bk)
}

# code_block LANGUAGE FILE: prints the file's code in that language.
code_block() {
	awk -v start="\`\`\`$1" '/^```/ { on = $0 == start; next } on' "$2"
}

# Prints the C program of libbk(3).
hello_program() {
	sed -n '/^#include <bk.h>/,/^}/p' "$top/man/libbk.3"
}
