# Links libbk, the public client library. The Makefile includes this file.

# Each form of libbk consists of one object, which has all code that the public
# functions can reach. Its other symbols are local, so that they cannot clash with
# the names in a program. The imports of the omitted code are removed.
public = $(shell grep -o '\<bk_[a-z0-9_]*' lib/api/bk.map)

# The object includes these dependencies if they have archives; see isolation/isolation.h.
# To stay small, libbk.a omits those whose names no unrelated library uses. libbsd comes
# first, so that it does not replace functions of libc for the others.
EMBEDDED = bsd md event_core $(zookeeper_embedded) jansson lmdb protobuf-c sodium zstd
embedded_static = $(filter-out lmdb protobuf-c sodium zstd,$(EMBEDDED))
archive_of = $(or $(filter %/lib$(1).a,$(zookeeper_archives)), \
	$(wildcard $(shell $(CC) $(LDFLAGS) -print-file-name=lib$(1).a 2>/dev/null)))
embedded_archives := $(foreach l,$(EMBEDDED),$(call archive_of,$l))
static_archives = $(filter $(foreach l,$(embedded_static),%/lib$l.a),$(embedded_archives))
static_libs = $(filter-out -lisal -levent_extra -lpcre2-8 -llzma -lbz2 \
	$(patsubst lib%.a,-l%,$(notdir $(static_archives))),$(LIBS))
redirected = stdin stderr exit sigaction srandom srand48 random drand48 \
	crc32_iscsi crc32_gzip_refl
# If our code has no unwind tables, those of the dependencies are omitted too. No exception
# could pass through the library in any case.
remove_unwinding = $(if $(filter -fno-asynchronous-unwind-tables,$(CFLAGS)),-R .eh_frame)
remove_lto = -R '.gnu.lto_*' -R '.gnu.debuglto_*' -R .llvm.lto
isolation = $(call object,lib/api/isolation/isolation.c)
# libzstd's decoders for its early formats take 75 kB. zstd_frame.c rejects those formats
# first, so the decoders are replaced by a function that aborts.
zstd_legacy = $(if $(filter %-shared.o,$@),$(foreach a,$(filter %/libzstd.a,$^), \
	$(sort $(shell $(NM) -uP $a 2>/dev/null | grep -o '^Z[A-Z]*v0[1-7]_[^ ]*'))))

no_libevent = warning: libbk does not include libevent_core.a, so it will not work in \
	programs that use libev; see "Included libraries" in libbk(3)

$(BUILD)/embedded: FORCE
	$(call update,$(strip $(embedded_archives)))

$(BUILD)/libbk.o $(BUILD)/libbk-shared.o: $(api_objects) $(private) lib/api/bk.map \
    lib/api/isolation/prelink.ld $(embedded_archives) $(BUILD)/embedded
	$(if $(filter %/libevent_core.a,$^),,@echo '$@: $(no_libevent)' >&2)
	$(call step,LINK) $(LD) -r --gc-sections --force-group-allocation $(zstd_legacy:%=--wrap=%) \
	    $(public:%=-u %) -o $@.used $(filter-out $(isolation),$(api_objects)) $(private) \
	    $(if $(filter %-shared.o,$@),$(embedded_archives),$(static_archives))
	@! $(NM) --defined-only $@.used | grep -w bk_out_of_memory || \
	    { echo "$@: libbk must not exit, so lib must not use xalloc.h" >&2; exit 1; }
	@$(OBJCOPY) $(foreach s,$(redirected),--redefine-sym $s=bk_isolated_$s) $@.used
	@$(LD) -r --force-group-allocation -T lib/api/isolation/prelink.ld -o $@ $@.used $(isolation) \
	    $(zstd_legacy:%=--defsym=__wrap_%=bk_isolated_exit)
	@rm $@.used
	@$(OBJCOPY) $(remove_lto) $(remove_unwinding) $@
	@$(NM) -uP $@ | cut -d' ' -f1 >$@.imports
	@$(OBJCOPY) --strip-unneeded-symbols=$@.imports $(public:%=-G %) $@

$(libbk): $(BUILD)/libbk.o
	$(archive)

# The library's threads and their destructors may outlive dlclose(), hence nodelete.
$(libbk_shared): $(BUILD)/libbk-shared.o
	$(call link_program,$(call shared,lib/api/bk.map) -z defs -z nodelete \
	    -z nodynamic-undefined-weak)

$(BUILD)/lib/libbk.so: $(libbk_shared)
	@ln -sf $(soname) $@

$(BUILD)/lib/pkgconfig/bk.pc: lib/api/bk.pc.in Makefile lib/api/libbk.mk $(BUILD)/embedded
	@mkdir -p $(@D)
	$(call step,SED) sed 's|@VERSION@|$(VERSION)|; s|@LIBS@|$(strip $(static_libs) \
	    $(if $(COVER),-lgcov))|' $< >$@

$(BUILD)/include/bk.h: lib/api/bk.h
	@$(INSTALL) -D -m 644 $< $@
