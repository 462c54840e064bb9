# The small guest: does what ops/guest/init does, without an operating system, and is up within half a second.
#   serial line:  "vm host epoch counter", 18 times a second; with ah.slow a quarter as often
#   disk:         every other line, in one 512-byte block at (epoch * 4096) modulo the disk's size
# Names come from the kernel's command line: ah.vm= ah.host= ah.epoch=. The power button ends it, unless acpi=off stands there.
# With ah.resume its first line has the counter 0, and the next ones count on from the number that it has found in its block.
#
# It has the header of a Linux kernel, so that -kernel, -initrd and -append work as for the Linux guest, and it stays in real mode, where
# the BIOS drives the first hard disk. Between two lines the processor is halted until the BIOS's next timer tick.
        .code16
        .intel_syntax noprefix

        .set SERIAL, 0x3f8
        .set PM_STATUS, 0x600           # where SeaBIOS puts ACPI's registers, on q35 and on pc
        .set PM_ENABLE, 0x602
        .set PM_CONTROL, 0x604
        .set POWER_BUTTON, 0x100
        .set POWER_OFF, 0x2000

        .org 0x1f1
        .byte 9                         # sectors of real-mode code behind the first one
        .org 0x1fe
        .word 0xaa55
        jmp start                       # QEMU enters here, with ds at the file's first byte
        .ascii "HdrS"
        .word 0x0202                    # the version of the boot protocol
        .org 0x211
        .byte 1                         # the rest of the file is loaded at 1 MiB
        .org 0x228
command_line:
        .long 0                         # QEMU fills in its address

        .org 0x280
start:  cld
        push ds
        pop es
        mov eax, [command_line]
        shr eax, 4
        mov fs, ax

        mov di, offset line
        mov bx, offset key_vm
        call append_value
        mov bx, offset key_host
        call append_value
        push di
        mov bx, offset key_epoch
        call append_value
        mov [counter_at], di
        pop si
        call parse_number
        call choose_block

        mov bx, offset key_resume
        call find
        jc 1f
        call resume
1:      mov bx, offset key_slow
        call find
        jc 1f
        mov byte ptr [ticks], 4
1:      mov bx, offset key_no_acpi
        call find
        jnc tick
        mov dx, PM_ENABLE
        mov ax, POWER_BUTTON
        out dx, ax

tick:   call count
        call send_counter
        test byte ptr [counter], 1
        jz 1f
        cmp dword ptr [areas], 0
        je 1f
        mov [packet + 6], ds
        mov word ptr [packet + 2], 1    # the BIOS leaves there how many blocks it wrote
        mov si, offset packet
        mov ax, 0x4300
        mov dl, 0x80
        int 0x13
1:      movzx cx, byte ptr [ticks]
        sti
2:      hlt
        loop 2b
        mov dx, PM_STATUS
        in ax, dx
        test ax, POWER_BUTTON
        jz tick
        mov dx, PM_CONTROL
        mov ax, POWER_OFF
        out dx, ax
        cli
        hlt

# Sends the line of a boot, and takes the counter from the block. Host and epoch must be the same in each boot.
resume: call send_counter
        mov [packet + 6], ds
        mov word ptr [packet + 4], offset found
        mov si, offset packet
        mov ax, 0x4200
        mov dl, 0x80
        int 0x13
        mov word ptr [packet + 4], offset line
        mov si, [counter_at]
        add si, found - line
        call parse_number
        mov [counter], ebp
        ret

# Finds the text at bx in the command line. Found: fs:si is behind it and the carry is clear.
find:   xor cx, cx
1:      mov si, cx
        push bx
2:      mov al, [bx]
        test al, al
        jz 4f
        cmp al, fs:[si]
        jne 3f
        inc bx
        inc si
        jmp 2b
3:      pop bx
        inc cx
        cmp byte ptr fs:[si], 0
        jne 1b
        stc
        ret
4:      pop bx
        clc
        ret

# Appends the value of the key at bx, or "0" where there is none, and a blank at di.
append_value:
        call find
        jnc 1f
        mov al, '0'
        stosb
        jmp 2f
1:      mov al, fs:[si]
        cmp al, ' '
        jbe 2f
        cmp di, offset line + 400
        jae 2f
        stosb
        inc si
        jmp 1b
2:      mov al, ' '
        stosb
        ret

# The decimal number at si, into ebp.
parse_number:
        xor ebp, ebp
1:      lodsb
        movzx eax, al
        sub al, '0'
        cmp al, 9
        ja 2f
        imul ebp, ebp, 10
        add ebp, eax
        jmp 1b
2:      ret

# Asks the BIOS for the disk's size, and chooses the block of the epoch in ebp. Without a disk, areas stays 0.
choose_block:
        mov si, offset geometry
        mov ah, 0x48
        mov dl, 0x80
        int 0x13
        jc 1f
        mov ecx, [geometry + 16]
        shr ecx, 3
        jz 1f
        mov [areas], ecx
        mov eax, ebp
        xor edx, edx
        div ecx
        shl edx, 3
        mov [packet + 8], edx
1:      ret

# Appends eax in decimal at di.
append_number:
        mov ebx, 10
        xor cx, cx
1:      xor edx, edx
        div ebx
        push dx
        inc cx
        test eax, eax
        jnz 1b
2:      pop ax
        add al, '0'
        stosb
        loop 2b
        ret

send_counter:
        mov eax, [counter]
        mov di, [counter_at]
        call append_number
        mov byte ptr [di], 10
        mov si, offset line
1:      mov dx, SERIAL + 5
2:      in al, dx
        test al, 0x20                   # the transmitter is empty
        jz 2b
        lodsb
        mov dx, SERIAL
        out dx, al
        cmp al, 10
        jne 1b
        ret

key_vm:         .asciz "ah.vm="
key_host:       .asciz "ah.host="
key_epoch:      .asciz "ah.epoch="
key_slow:       .asciz "ah.slow"
key_resume:     .asciz "ah.resume"
key_no_acpi:    .asciz "acpi=off"

found:          .skip 512

# What changes is on a page with only one routine, because QEMU checks a page's translated code at each write to that page.
# Without any code there, QEMU 7.2's emulator can miss the last writes in a live migration. The target would then repeat numbers of its
# source, and the referee would report that the guest ran twice.
                .org 0x1000
line:           .skip 512
packet:         .word 16, 1, line, 0    # size, blocks, buffer; then the block's number
                .quad 0
counter:        .long 0
areas:          .long 0
counter_at:     .word 0
ticks:          .byte 1                 # timer ticks between two lines
geometry:       .word 26
                .org 0x1300
count:          inc dword ptr [counter]
                ret
                .org 0x1600             # QEMU wants something to load behind the real-mode code
