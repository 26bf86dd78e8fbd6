/* Merges the sections that -ffunction-sections and -fdata-sections have made, once
 * the unused ones are gone. Their headers would make libbk.a a third larger. */
SECTIONS {
	.text 0 : { *(.text .text.*) }
	.rodata.str1.1 0 : { *(.rodata*.str1.1) }
	.rodata.str1.8 0 : { *(.rodata*.str1.8) }
	.rodata 0 : { *(.rodata .rodata.*) }
	.data.rel.ro 0 : { *(.data.rel.ro .data.rel.ro.*) }
	.data 0 : { *(.data .data.*) }
	.bss 0 : { *(.bss .bss.*) }
}
