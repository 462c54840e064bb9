using System.Buffers.Binary;
using System.Security.Cryptography;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Procedures;

/// <summary>
/// The disk of the self-test's guest. Its boot sector is the whole guest, which appends one record in each tick of the BIOS's timer,
/// 18 a second. A record fills a sector, and begins with three 32-bit numbers: the disk's signature, the boot, and the count.
/// </summary>
public static class SelfTestDisk
{
    /// <summary>Enough for eight hours of records.</summary>
    public const int Mebibytes = 256;

    private const int SectorBytes = 512, SectorsPerBlock = SelfTestRequest.MinSectorsPerRead, BlockBytes = SectorsPerBlock * SectorBytes;
    private const int SignatureOffset = 0x1b8;

    /// <summary>x86 machine code for real mode. Its buffer is at 0x9000.</summary>
    private static readonly string[] Code =
    [
        // Set up the stack, and choose the number of this boot. ebp counts the writes, and edi is the sector.
        "31C0", // xor ax, ax
        "8ED8", // mov ds, ax
        "8ED0", // mov ss, ax
        "BC0070", // mov sp, 0x7000
        "0F31", // rdtsc
        "66A30080", // mov [0x8000], eax
        "6631ED", // xor ebp, ebp
        "6631FF", // xor edi, edi
        "66BB00000400", // mov ebx, 0x40000

        // Find the last record by binary search.
        "6601DF", // search: add edi, ebx
        "E82D00", // call is_record
        "7403", // je found
        "6629DF", // sub edi, ebx
        "66D1EB", // found: shr ebx, 1
        "75F0", // jnz search

        // Append a record. Those of a second writer are skipped, so that both stay on the disk.
        "6647", // next: inc edi
        "E81E00", // call is_record
        "74F9", // je next
        "6645", // inc ebp
        "66A30090", // mov [0x9000], eax
        "66A10080", // mov eax, [0x8000]
        "66A30490", // mov [0x9004], eax
        "66892E0890", // mov [0x9008], ebp
        "B543", // mov ch, 0x43
        "E81500", // call transfer
        "FB", // sti
        "F4", // hlt
        "EBDD", // jmp next

        // A record begins with the disk's signature.
        "B542", // is_record: mov ch, 0x42
        "E80C00", // call transfer
        "66A1B87D", // mov eax, [0x7db8]
        "663B060090", // cmp eax, [0x9000]
        "C3", // ret

        // Read (ch = 0x42) or write (ch = 0x43) sector edi through the BIOS, until that succeeds.
        "FB", // retry: sti
        "F4", // hlt
        "6660", // transfer: pushad
        "666A00", // pushd 0
        "6657", // push edi
        "666800900000", // pushd 0x9000
        "666810000100", // pushd 0x10010
        "89E6", // mov si, sp
        "0FB6C5", // movzx ax, ch
        "86E0", // xchg al, ah
        "B280", // mov dl, 0x80
        "CD13", // int 0x13
        "8D6410", // lea sp, [si + 16]
        "6661", // popad
        "72D9", // jc retry
        "C3", // ret
    ];

    /// <summary>Writes the boot sector. Its signature is random, so a volume's earlier contents never count as records.</summary>
    public static void Format(Stream disk)
    {
        var sector = new byte[SectorBytes];
        Convert.FromHexString(string.Concat(Code)).CopyTo(sector, 0);
        BinaryPrimitives.WriteInt32LittleEndian(sector.AsSpan(SignatureOffset), RandomNumberGenerator.GetInt32(1, int.MaxValue));
        (sector[^2], sector[^1]) = (0x55, 0xaa);
        disk.Write(sector);
    }

    /// <summary>Creates a sparse image. It never replaces a file.</summary>
    public static void CreateImage(string path)
    {
        using var image = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
        image.SetLength(Mebibytes << 20);
        Format(image);
        image.Flush(flushToDisk: true);
    }

    /// <summary>The next records from this sector on, read from the storage and not from this host's cache.</summary>
    public static List<TestRecordDto> Read(string path, int firstSector)
    {
        var signature = ReadBlocks(path, 4096, first: 0, count: 1).Skip(SignatureOffset).Take(sizeof(int)).ToArray();
        var block = firstSector / SectorsPerBlock;
        var sectors = ReadBlocks(path, BlockBytes, block, count: 2).Chunk(SectorBytes);
        var records =
            from sector in sectors.Index()
            where sector.Item.AsSpan().StartsWith(signature)
            select new TestRecordDto((block * SectorsPerBlock) + sector.Index, Number(sector.Item, 4), Number(sector.Item, 8));
        return [.. records.Where(record => record.Sector >= firstSector)];
    }

    /// <summary>Whether a disk has the test guest's boot sector.</summary>
    public static bool IsAt(string path) =>
        ReadBlocks(path, 4096, first: 0, count: 1).AsSpan().StartsWith(Convert.FromHexString(string.Concat(Code)));

    private static uint Number(byte[] sector, int offset) => BinaryPrimitives.ReadUInt32LittleEndian(sector.AsSpan(offset));

    private static byte[] ReadBlocks(string path, int size, int first, int count) =>
        LibvirtQemuUser.RunAsRootOrUser(
            "dd", $"if={path}", "iflag=direct", $"bs={size}", $"skip={first}", $"count={count}", "status=none");
}
