# A patch may leave a variable or function unused, so ./run disables the warnings.
$(BUILD)/obj/%.o: private warnings = -w

# Some system cases use these programs, which are linked with libbk statically.
all: $(BUILD)/t/helper/libbk_log $(BUILD)/t/helper/libbk_interrupt

# These tests run the programs instead of linking their code.
$(BUILD)/t/hub_rights $(BUILD)/t/peer_keys: | all

# The system cases of sweep/scope need these programs.
.PHONY: sweep-programs
sweep-programs: all $(BUILD)/t/helper/raw-client $(BUILD)/t/helper/frame $(preloads)
