// A UEFI application that stands for an installed system. It says what its TPM holds, and stores a word in a TPM that holds none.
// The tables are those of the UEFI specification and of the TCG EFI protocol; the commands are those of TPM 2.0, part 3.
typedef unsigned char byte;
typedef unsigned long (__attribute__((ms_abi)) *service)(void *, unsigned long, void *, unsigned long, void *);

#define OWNER 0x40, 0, 0, 1
#define INDEX 1, 0, 0, 0x10
#define EMPTY_PASSWORD 0, 0, 0, 9, 0x40, 0, 0, 9, 0, 0, 0, 0, 0
#define COMMAND(code) 0x80, 2, 0, 0, 0, 0, 0, 0, 1, code

static byte define[] = { COMMAND(0x2a), OWNER, EMPTY_PASSWORD, 0, 0, 0, 14, INDEX, 0, 0x0b, 0, 2, 0, 2, 0, 0, 0, 6 };
static byte store[] = { COMMAND(0x37), OWNER, INDEX, EMPTY_PASSWORD, 0, 6, 's', 'e', 'a', 'l', 'e', 'd', 0, 0 };
static byte load[] = { COMMAND(0x4e), OWNER, INDEX, EMPTY_PASSWORD, 0, 6, 0, 0 };
static byte tcg2_protocol[] = { 0x6c, 0x76, 0x7f, 0x60, 0x55, 0x74, 0xbe, 0x42, 0x93, 0x0b, 0xe4, 0xd7, 0x6d, 0xb2, 0x72, 0x0f };
static byte answer[64];
static service *console, *tpm;

enum { CONSOLE = 8, BOOT_SERVICES = 12, LOCATE_PROTOCOL = 40, OUTPUT_STRING = 1, SUBMIT_COMMAND = 3, DATA = 16 };

static void say(const char *text)
{
    for (; *text; text++) {
        unsigned short letter[] = { *text, 0 };
        console[OUTPUT_STRING](console, (unsigned long)letter, 0, 0, 0);
    }
}

static int succeeds(byte *command, byte length)
{
    command[5] = length;
    return !tpm[SUBMIT_COMMAND](tpm, length, command, sizeof answer, answer) && !answer[8] && !answer[9];
}

__attribute__((ms_abi)) void start(void *image, service **system)
{
    console = system[CONSOLE];
    if (system[BOOT_SERVICES][LOCATE_PROTOCOL](tcg2_protocol, 0, &tpm, 0, 0)) {
        say("guest: no TPM");
    } else if (succeeds(load, sizeof load)) {
        say("guest: the TPM holds ");
        say((char *)answer + DATA);
    } else {
        say(succeeds(define, sizeof define) && succeeds(store, sizeof store) ? "guest: the TPM was empty" : "guest: the TPM fails");
    }

    say("; done\r\n");
    for (;;) __asm__("hlt");
}
