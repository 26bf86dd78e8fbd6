# make             everything, into build/bin
# make demo        the main job, on a real log of this machine
# make check       the tests; the last line is "N passed, N failed"
# make install     into $(DESTDIR)$(PREFIX)
# make dist        what is committed, as build/bk-VERSION.tar.gz
# make deb         packages for Debian, in build/deb
# make html        the manual pages, into build/html
#
# Further: tests, check-unit, check-bats, check-ops (what operators use),
# check-recipes (with databases and a mail server), check-interop (with Apache's
# own BookKeeper), check-deep (what takes longer), check-long (hours), soak,
# bench, fuzz, lint, format, clean.
# DEV=1 turns on every warning and makes each an error; SAN=1 builds with
# sanitizers, into build/san. CC, CFLAGS, LDFLAGS and DESTDIR as usual. t/run
# runs single tests: see there.
#
# Sources are found by folder: add a file, and it is built.
#   lib/LAYER/*.c  lib/LAYER/*.proto    the library, and messages it generates
#   PROGRAM/*.c                         a program
#   t/unit t/helper t/bench t/fuzz      one test program a file
#   t/lib/*.c t/sim/*.c                 what several of those share
#   t/sim/cluster/*.c                       one more, bookies in simulated time
#   t/powerloss/*.c                     and one that cuts the power

VERSION = 0.1.0

PROGRAMS = bk-add bk-read bk-ledger bk-bookied hub-pub hub-sub hub-relay
DAEMONS = bk-bookied hub-relay

PREFIX ?= /usr/local
BINDIR = $(PREFIX)/bin
SBINDIR = $(PREFIX)/sbin
MANDIR = $(PREFIX)/share/man
DOCDIR = $(PREFIX)/share/doc/bk
LIBDIR = $(PREFIX)/lib/bk
UNITDIR = $(PREFIX)/lib/systemd/system
DATADIR = $(PREFIX)/share/bk
BASHDIR = $(PREFIX)/share/bash-completion/completions
ZSHDIR = $(PREFIX)/share/zsh/site-functions
FISHDIR = $(PREFIX)/share/fish/vendor_completions.d
INSTALL = install
INSTALL_PROGRAM = $(INSTALL) -s
PKG_CONFIG = pkg-config

BUILD = build
ifdef SAN
BUILD = build/san
CFLAGS ?= -O1 -g -fno-omit-frame-pointer
sanitize = -fsanitize=address,undefined -fno-sanitize-recover=all
endif
CFLAGS ?= -O2 -g
ifdef DEV
warnings = -Wall -Wextra -Wpedantic -Wshadow -Wconversion \
	-Wstrict-prototypes -Wmissing-prototypes -Wwrite-strings \
	-Wformat=2 -Wvla -Werror
endif

packages = libevent_core libevent_extra libprotobuf-c libsodium libbsd libmd \
	libisal jansson lmdb
LIBS = $(shell $(PKG_CONFIG) --libs $(packages)) -lzookeeper_st -pthread

# Prints one short line for a build step, or its command if V=1.
ifeq ($(V),1)
step =
else
step = @printf '%-7s %s\n' $(1) $@;
endif
ifneq ($(findstring s,$(firstword -$(MAKEFLAGS))),)
step =
endif

gen = $(BUILD)/gen
compile = $(CC) -std=c11 -D_GNU_SOURCE -Ilib -I$(gen) -I. -MMD -MP \
	$(sanitize) $(CPPFLAGS) $(CFLAGS) -fPIC -pthread
link = $(CC) $(sanitize) $(CFLAGS) $(LDFLAGS) -pthread

# What there is, and what becomes of it.

sources = $(wildcard $(1)/*.c $(1)/*/*.c)
object = $(patsubst %.c,$(BUILD)/obj/%.o,$(1))
protos = $(wildcard lib/*/*.proto)
messages = $(protos:lib/%.proto=$(gen)/%.pb-c.c)
programs = $(foreach p,$(PROGRAMS),$(if $(wildcard $p/main.c),$p))
unit_sources = $(call sources,t/unit)
unit = $(BUILD)/t/$(basename $(notdir $(1)))
units = $(foreach s,$(unit_sources),$(call unit,$s))
helpers = $(patsubst %.c,$(BUILD)/%,$(wildcard t/helper/*.c))
benches = $(patsubst %.c,$(BUILD)/%,$(wildcard t/bench/*.c))
fuzzers = $(patsubst t/fuzz/%.c,$(BUILD)/%,$(wildcard t/fuzz/*.c))

# Bookies in simulated time: what they ask of the system ends in t/sim/cluster.
cluster = $(BUILD)/t/cluster
cluster_wrap = $(patsubst %,-Wl$(comma)--wrap=%,$(shell cat t/sim/cluster/wrap))
comma = ,

# A program, and what it loads before others to record them.
powerloss = $(BUILD)/t/powerloss $(BUILD)/t/powerloss.so

# What programs share is on disk and in memory once; tests have it built in.
libbk = $(BUILD)/libbk.a
libbk_shared = $(BUILD)/lib/bk/libbk.so
libbk_objects = $(call object,$(call sources,lib/*)) $(messages:.c=.o)

# A test links only the program that it tests, without that program's main.o.
tested_programs = bk-bookied bk-ledger hub-relay
program_objects = $(filter-out %/main.o,$(call object,$(call sources,$(1))))
archives = $(BUILD)/t/lib.a $(BUILD)/t/sim.a $(1:%=$(BUILD)/%.a) $(libbk)
unit_programs.bookie = bk-bookied
unit_programs.client = bk-ledger
unit_programs.hub = hub-relay
unit_archives = $(call archives,$(unit_programs.$(word 3,$(subst /, ,$(1)))))
# Benchmarks and fuzz targets named hub_* test the hub, and others the bookie.
archives_of = $(call archives,$(if \
	$(filter hub_%,$(notdir $(1))),hub-relay,bk-bookied))
test_archives = $(call archives,bk-bookied bk-ledger)

.PHONY: all tests benches html demo check check-unit check-bats check-ops \
	check-recipes check-interop check-deep check-long soak bench fuzz \
	fuzzers lint format install dist deb clean FORCE
.SUFFIXES:
.SECONDARY:
.DELETE_ON_ERROR:

all: $(libbk) $(programs:%=$(BUILD)/bin/%)

tests: all $(units) $(helpers) $(cluster) $(powerloss)

benches: all $(benches)

# Objects. They follow their sources, the headers those include, and the
# command that compiles them.

$(BUILD)/obj/%.o: %.c $(BUILD)/command | $(messages) $(gen)/version.h
	@mkdir -p $(@D)
	$(call step,CC) $(compile) $(warnings) -c -o $@ $<

$(gen)/%.pb-c.o: $(gen)/%.pb-c.c $(BUILD)/command
	$(call step,CC) $(compile) -c -o $@ $<

$(gen)/%.pb-c.c $(gen)/%.pb-c.h: lib/%.proto
	@mkdir -p $(gen)
	$(call step,PROTOC) protoc-c -Ilib --c_out=$(gen) $<

# Written anew only when the text differs.
update = @mkdir -p $(@D); echo '$(1)' | cmp -s - $@ || echo '$(1)' >$@
hash = \#

$(BUILD)/command: FORCE
	$(call update,$(compile) $(warnings))

$(gen)/version.h: FORCE
	$(call update,$(hash)define BK_VERSION "$(VERSION)")

-include $(shell find $(BUILD)/obj $(gen) -name '*.d' 2>/dev/null)

# Archives and programs. They follow their parts, and the list of sources: one
# that is gone must not stay in an archive.

$(BUILD)/sources: FORCE
	$(call update,$(sort $(call sources,*) $(call sources,*/*)))

parts = $(filter %.o %.a %.so,$^)

define archive
@mkdir -p $(@D); rm -f $@
$(call step,AR) $(AR) rcs $@ $(parts)
endef

define link_program
@mkdir -p $(@D)
$(call step,LINK) $(link) $(1) -o $@ $(parts) -Wl,--as-needed $(LIBS)
endef

$(libbk): $(libbk_objects) $(BUILD)/sources
	$(archive)

$(libbk_shared): $(libbk_objects) $(BUILD)/sources
	$(call link_program,-shared -Wl$(comma)-soname$(comma)$(@F) \
	    -Wl$(comma)-Bsymbolic-functions)

$(BUILD)/t/lib.a: $(call object,$(wildcard t/lib/*.c)) $(BUILD)/sources
	$(archive)

$(BUILD)/t/sim.a: $(call object,$(wildcard t/sim/*.c)) $(BUILD)/sources
	$(archive)

define program_archive
$(BUILD)/$(1).a: $(call program_objects,$(1)) $(BUILD)/sources
	$$(archive)
endef
$(foreach p,$(tested_programs),$(eval $(call program_archive,$p)))

define program
$(BUILD)/bin/$(1): $(call object,$(call sources,$(1))) $(libbk_shared) \
    $(BUILD)/sources
	$$(call link_program,-Wl$$(comma)-rpath$$(comma)'$$$$ORIGIN/../lib/bk')
endef
$(foreach p,$(programs),$(eval $(call program,$p)))

define test_program
$(1): $(2) $(call archives_of,$(1))
	$$(call link_program,$(3))
endef

define unit_program
$(call unit,$(1)): $(call object,$(1)) $(call unit_archives,$(1))
	$$(link_program)
endef
$(foreach s,$(unit_sources),$(eval $(call unit_program,$s)))

$(cluster): $(call object,$(wildcard t/sim/cluster/*.c)) $(test_archives) \
    $(BUILD)/sources t/sim/cluster/wrap
	$(call link_program,$(cluster_wrap))

$(BUILD)/t/powerloss: $(filter-out %/shim.o, \
    $(call object,$(wildcard t/powerloss/*.c))) $(test_archives) \
    $(BUILD)/sources
	$(link_program)

$(BUILD)/t/powerloss.so: t/powerloss/shim.c t/powerloss/log.h
	@mkdir -p $(@D)
	$(call step,CC) $(CC) -std=c11 -D_GNU_SOURCE -I. -O2 -g $(warnings) \
	    -Wno-pedantic -shared -fPIC -o $@ $<

$(helpers): $(BUILD)/%: $(BUILD)/obj/%.o $(test_archives)
	$(link_program)

$(foreach t,$(benches),$(eval \
    $(call test_program,$t,$(t:$(BUILD)/%=$(BUILD)/obj/%.o))))

# Fuzz targets live in a tree of their own, built by clang.

fuzz:
	$(MAKE) fuzzers BUILD=build/fuzz CC=clang \
	    CFLAGS='-O1 -g -fno-omit-frame-pointer' \
	    sanitize='-fsanitize=fuzzer-no-link,address,undefined \
	    -fno-sanitize-recover=all'

fuzzers: $(fuzzers)

$(foreach t,$(fuzzers),$(eval $(call \
    test_program,$t,$(t:$(BUILD)/%=$(BUILD)/obj/t/fuzz/%.o),-fsanitize=fuzzer)))

# Manual pages for a browser. Those that are here link to each other, all others
# to Debian's.

html: $(patsubst man/%,$(BUILD)/html/%.html,$(wildcard man/*.[1-8]))

$(BUILD)/html/%.html: man/%
	@mkdir -p $(@D)
	$(call step,MANDOC) cd man && mandoc -T html $* >$(abspath $@) -O \
	    'toc,man=%N.%S.html;https://manpages.debian.org/%N.%S'

# Tests. Each of these scripts says at its top what it does. They build with
# as many jobs as there are processors, unless told otherwise. What Maven has to
# bring takes longer than a test may: it comes first.

parallel = $(MAKE) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(shell nproc))

demo:
	.ci/install build
	$(parallel) all
	.ci/demo

check:
	.ci/install build test
	$(parallel) tests
	-t/interop/run --compile
	BUILD=$(BUILD) t/run unit system zk ops acceptance interop

check-unit:
	$(parallel) tests
	BUILD=$(BUILD) t/run unit

check-bats:
	$(parallel) tests
	BUILD=$(BUILD) t/run system

check-ops:
	.ci/install build test
	$(parallel) tests
	-t/interop/run --compile
	BUILD=$(BUILD) t/run ops acceptance

# Recipes of bk-recipes(7) that need a mail server and databases.
check-recipes:
	.ci/install build test recipes
	$(parallel) tests
	BUILD=$(BUILD) t/run recipes

check-interop:
	.ci/install build test
	$(parallel) tests
	-t/interop/run --compile
	BUILD=$(BUILD) t/run interop

# With seeds, fuzzers, cuts of the power, and all of the above once more under
# sanitizers.
check-deep:
	.ci/install build test
	$(parallel) tests
	$(parallel) fuzz
	$(parallel) tests SAN=1
	BUILD=$(BUILD) t/run sim powerloss fuzz san

# What takes hours, or waits for time-outs.
check-long:
	.ci/install build test
	$(parallel) tests
	BUILD=$(BUILD) t/run long powerloss-all

# Ten minutes on each store, side by side.
soak:
	.ci/install build test
	$(parallel) tests
	BUILD=$(BUILD) SOAK_SECONDS=600 t/run soak

bench:
	.ci/install build test bench
	$(parallel) benches
	t/bench/run -w

lint:
	.ci/lint

format:
	clang-format -i $$(git ls-files '*.[ch]')

# Installing. What a program's folder has beside its sources is for operators:
# units, what Prometheus and Grafana load, examples.

shipped = $(wildcard $(PROGRAMS:%=%/etc/*))

# put FILE,TO: as text, in which /usr/local means PREFIX.
put = sed 's|/usr/local/|$(PREFIX)/|g' $(1) | \
	$(INSTALL) -D -m 644 /dev/stdin $(DESTDIR)$(strip $(2))

install: all
	$(INSTALL_PROGRAM) -D -m 644 $(libbk_shared) $(DESTDIR)$(LIBDIR)/libbk.so
	for p in $(programs); do \
	    case ' $(DAEMONS) ' in \
	    *" $$p "*) dir=$(DESTDIR)$(SBINDIR) ;; \
	    *) dir=$(DESTDIR)$(BINDIR) ;; \
	    esac; \
	    $(INSTALL_PROGRAM) -D $(BUILD)/bin/$$p $$dir/$$p && \
	    $(call put,lib/tool/completion/completion.bash,$(BASHDIR)/$$p) && \
	    $(call put,lib/tool/completion/completion.fish,$(FISHDIR)/$$p.fish) || exit; \
	done
	$(call put,lib/tool/completion/completion.zsh,$(ZSHDIR)/_bk)
	$(call put,README,$(DOCDIR)/README)
	for page in $(wildcard man/*.[1-8]); do \
	    to=$(MANDIR)/man$${page##*.}/$${page#*/}; \
	    $(call put,$$page,$$to) || exit; \
	done
	for file in $(shipped); do \
	    program=$${file%%/*} name=$${file##*/}; \
	    case $$file in \
	    *.service | *.socket) to=$(UNITDIR)/$$name ;; \
	    */sysusers.conf) to=$(PREFIX)/lib/sysusers.d/$$program.conf ;; \
	    */tmpfiles.conf) to=$(PREFIX)/lib/tmpfiles.d/$$program.conf ;; \
	    *.yml | *.json) to=$(DATADIR)/$$program/$$name ;; \
	    *) to=$(DOCDIR)/examples/$$program/$$name ;; \
	    esac; \
	    $(call put,$$file,$$to) || exit; \
	done

# Packaging. The same commit gives the same bytes.

release = bk-$(VERSION)

dist:
	@mkdir -p build
	git archive --format=tar --prefix=$(release)/ HEAD | \
	    gzip -9n >build/$(release).$$$$ && \
	    mv build/$(release).$$$$ build/$(release).tar.gz

deb: dist
	.ci/install build deb
	rm -rf build/deb
	mkdir build/deb
	tar xf build/$(release).tar.gz -C build/deb
	mv build/deb/$(release)/.debian build/deb/$(release)/debian
	cd build/deb/$(release) && env -u MAKEFLAGS -u DEV \
	    dpkg-buildpackage --build=binary --no-sign --jobs=$(shell nproc)

clean:
	rm -rf build
