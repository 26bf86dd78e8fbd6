# Builds the test programs into build/t. The Makefile includes this file.
#
# Sources are found by folder:
#   t/unit/PART[/GROUP], t/bench, t/fuzz     one program per file
#   t/lib/helper, t/lib/preload              one program or library per file
#   t/lib/[fixtures/]*.c, t/sim/[meta/]*.c   code that tests share
#   t/sim/{cluster,life,hubs,retry}/*.c      the cluster simulator
#   t/sim/histories/*.c                      the shipper's world in memory
#   t/sim/powerloss/*.c                      the power failure test

.PHONY: tests system-tests quick-tests sanitized-tests benches fuzz fuzzers

unit_sources = $(call sources,t/unit)
unit = $(BUILD)/t/$(basename $(notdir $(1)))
units = $(foreach s,$(unit_sources),$(call unit,$s))
helpers = $(patsubst t/lib/%.c,$(BUILD)/t/%,$(wildcard t/lib/helper/*.c))
benches = $(patsubst %.c,$(BUILD)/%,$(wildcard t/bench/*.c))
fuzzers = $(patsubst t/fuzz/%.c,$(BUILD)/%,$(wildcard t/fuzz/*.c))

# The cluster simulator replaces the functions listed in t/sim/cluster/wrap.
cluster = $(BUILD)/t/cluster
cluster_wrap = $(call wrap,t/sim/cluster/wrap)
wrap = $(patsubst %,-Wl$(comma)--wrap=%,$(shell cat $(1)))

# The power failure test, and the library that it preloads to record writes.
powerloss = $(BUILD)/t/powerloss $(BUILD)/t/powerloss.so
preloads = $(patsubst t/lib/%.c,$(BUILD)/t/%.so,$(wildcard t/lib/preload/*.c))

# A test links only the program that it tests, without that program's main.o.
tested_programs = bk-add bk-bookied bk-ledger bk-read hub-relay
program_objects = $(filter-out %/main.o,$(call object,$(call sources,$(1))))
archives = $(BUILD)/t/lib.a $(BUILD)/t/sim.a $(1:%=$(BUILD)/%.a) $(private)
unit_programs.add = bk-add
unit_programs.bookie = bk-bookied
unit_programs.client = bk-ledger bk-read
unit_programs.hub = hub-relay
unit_programs.meta = hub-relay
unit_archives = $(call archives,$(unit_programs.$(word 3,$(subst /, ,$(1)))))
# Benchmarks and fuzz targets named hub_* test the hub, export tests bk-ledger, and
# others test the bookie.
archives_of = $(call archives,$(if $(filter hub_%,$(notdir $(1))),hub-relay,$(if \
	$(filter export,$(notdir $(1))),bk-ledger,bk-bookied)))
test_archives = $(call archives,bk-bookied bk-ledger)

tests: system-tests $(units) $(powerloss)

system-tests: all $(helpers) $(cluster) $(preloads)

quick-tests: all $(helpers) $(cluster) $(preloads) \
	$(foreach s,$(shell grep -L 'suite: slow' $(unit_sources) </dev/null),$(filter \
	$(units),$(call unit,$s)))

# The programs that "make check-wide" needs with SAN=1.
sanitized-tests: all $(helpers) $(preloads) $(units)

benches: all $(benches) $(BUILD)/t/helper/wan

# These tests start a gate.
$(patsubst %,$(BUILD)/t/%,gate_link gate_overlap gate_refusals meta_gate meta_suite): | $(BUILD)/bin/bk-gate

# Unit tests spend their time in the code that they test, so they are not optimized.
$(BUILD)/obj/t/unit/%.o: private CFLAGS := $(patsubst -O%,-O0,$(CFLAGS))

# The linker wraps symbols only in machine code.
ifdef machine_code
$(BUILD)/t/%: private LIBS += -fno-lto
endif

$(BUILD)/t/lib.a: $(call object,$(wildcard t/lib/*.c t/lib/fixtures/*.c)) $(BUILD)/sources
	$(archive)

$(BUILD)/t/sim.a: $(call object,$(wildcard t/sim/*.c t/sim/meta/*.c)) $(BUILD)/sources
	$(archive)

define program_archive
$(BUILD)/$(1).a: $(call program_objects,$(1)) $(BUILD)/sources
	$$(archive)
endef
$(foreach p,$(tested_programs) hub-sub,$(eval $(call program_archive,$p)))

define test_program
$(1): $(2) $(call archives_of,$(1))
	$$(call link_program,$(3))
endef

# gold links the many unit tests three times as fast. It cannot pack relocations or read
# the linker script of "make coverage".
gold := $(if $(COVER),,$(shell $(CC) -fuse-ld=gold -Wl,--version >/dev/null 2>&1 && \
	echo -fuse-ld=gold))

define unit_program
$(call unit,$(1)): private LDFLAGS := $$(gold) $$(filter-out $$(pack_relocations),$$(LDFLAGS))
$(call unit,$(1)): $(call object,$(1)) $(call unit_archives,$(1))
	$$(link_program)
endef
$(foreach s,$(filter-out %/histories.c,$(unit_sources)),$(eval $(call unit_program,$s)))

# The objects of t/sim/histories take the place of some in bk-add's archive.
$(BUILD)/t/histories: $(call object,t/unit/add/histories.c $(wildcard t/sim/histories/*.c)) \
    $(call archives,bk-add) t/sim/histories/wrap
	$(call link_program,$(call wrap,t/sim/histories/wrap))

# The hub and the bookie have functions of the same names. The hub and its simulation
# therefore become one object, in which only the entry points are global. So does hub-sub.
cluster_objects = $(call object,$(wildcard t/sim/cluster/*.c t/sim/life/*.c) \
	t/sim/retry/situations.c)
hub_sim_parts = $(call object,$(wildcard t/sim/hubs/*.c) t/lib/hub_rules.c) \
	$(BUILD)/hub-relay.a
link_hidden = $(LD) -r --force-group-allocation -o $@ $(parts) && $(OBJCOPY) $(1:%=-G %) $@
link_hub_sim = $(call link_hidden,hubs_run hubs_run_mixed hubs_run_order hubs_run_queues \
	hubs_run_undelayed hubs_run_unique retry_run)

$(BUILD)/obj/t/sim/hubs.o: $(hub_sim_parts)
	$(call step,LINK) $(link_hub_sim)

$(BUILD)/obj/t/sim/consumer.o: $(call object,t/sim/retry/consumer.c) $(BUILD)/hub-sub.a
	$(call step,LINK) $(call link_hidden,consumer_main)

cluster_objects += $(BUILD)/obj/t/sim/consumer.o

$(cluster): $(cluster_objects) $(BUILD)/obj/t/sim/hubs.o $(test_archives) \
    $(BUILD)/sources t/sim/cluster/wrap
	$(call link_program,$(cluster_wrap))

$(BUILD)/t/powerloss: $(filter-out %/shim.o, \
    $(call object,$(wildcard t/sim/powerloss/*.c))) $(test_archives) \
    $(BUILD)/sources
	$(link_program)

$(BUILD)/t/powerloss.so: t/sim/powerloss/shim.c t/sim/powerloss/log.h
$(preloads): $(BUILD)/t/%.so: t/lib/%.c
$(BUILD)/t/powerloss.so $(preloads): | $(BUILD)/c23-compiler
	@mkdir -p $(@D)
	$(call step,CC) $(CC) -std=c23 -D_GNU_SOURCE -I. -O2 -g $(warnings) \
	    -Wno-pedantic -shared -fPIC -o $@ $(filter %.c,$^)

$(helpers): $(BUILD)/t/%: $(BUILD)/obj/t/lib/%.o $(test_archives) $(libbk)
	$(link_program)

$(foreach t,$(benches),$(eval \
    $(call test_program,$t,$(t:$(BUILD)/%=$(BUILD)/obj/%.o))))
$(benches): $(libbk)

# Fuzz targets are built by clang, into build/fuzz. They need only a third of the
# sources. To find those, each target is first linked with the ordinary archives,
# and the linker lists the objects that it uses.

fuzz_sanitize = -fsanitize=fuzzer-no-link,address,undefined \
	-fno-sanitize-recover=all
fuzz_traces = $(patsubst %.c,$(BUILD)/%.trace,$(wildcard t/fuzz/*.c))

$(fuzz_traces): $(BUILD)/%.trace: $(BUILD)/obj/%.o \
    $(call archives,$(tested_programs))
	@mkdir -p $(@D)
	$(call step,TRACE) $(LD) -r -t -t -o $@.o $< $(call archives_of,$*) >$@

fuzz: $(fuzz_traces)
	@$(MAKE) fuzzers BUILD=build/fuzz CC=clang-22 CFLAGS='$(sanitize_cflags)' \
	    sanitize='$(fuzz_sanitize)' selected='$(patsubst %.o,\%/%.c, \
	    $(sort $(shell grep -ho '[^/()]*\.o\>' $^)))'

fuzzers: $(fuzzers)

$(foreach t,$(fuzzers),$(eval $(call \
    test_program,$t,$(t:$(BUILD)/%=$(BUILD)/obj/t/fuzz/%.o),-fsanitize=fuzzer)))

# The counters of "make coverage".

# The simulator replaces open() and other calls, but not their 64-bit aliases.
$(counters): private CFLAGS += -D_FILE_OFFSET_BITS=64 \
	-DCOUNTERS='"$(abspath $(BUILD))/counters"'

$(BUILD)/obj/t/harness/coverage/libgcov.a:
	@mkdir -p $(@D)
	$(call step,OBJCOPY) $(OBJCOPY) --redefine-sym open=open64 \
	    --redefine-sym fcntl=fcntl64 $$($(CC) -print-file-name=libgcov.a) $@
