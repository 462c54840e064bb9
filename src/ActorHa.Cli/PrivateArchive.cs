using System.Formats.Tar;
using System.IO.Compression;
using System.Text;

namespace ActorHa.Cli;

/// <summary>Writes texts into a .tar.gz that only its owner can read. An older file is replaced only by a complete one.</summary>
internal static class PrivateArchive
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static async Task WriteAsync(string file, IEnumerable<(string Name, string Text)> parts, CancellationToken cancel)
    {
        // A link or a device, such as /dev/stdout, is written to and not replaced.
        if (new FileInfo(file) is { LinkTarget: not null } or { DirectoryName: "/dev" })
        {
            await WriteAsync(file, FileMode.Create, parts, cancel);
            return;
        }
        var temporary = $"{file}.{Path.GetRandomFileName()}";
        try
        {
            await WriteAsync(temporary, FileMode.CreateNew, parts, cancel);
            File.Move(temporary, file, overwrite: true);
        }
        finally
        {
            if (File.Exists(temporary)) File.Delete(temporary);
        }
    }

    private static async Task WriteAsync(
        string file, FileMode mode, IEnumerable<(string Name, string Text)> parts, CancellationToken cancel)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = Private;
        await using var stream = new FileStream(file, options);
        await using (var archive = new TarWriter(new GZipStream(stream, CompressionLevel.Optimal, leaveOpen: true)))
        {
            foreach (var (name, text) in parts)
            {
                using var content = new MemoryStream(Encoding.UTF8.GetBytes(text));
                var entry = new PaxTarEntry(TarEntryType.RegularFile, $"actorha/{name}") { DataStream = content, Mode = Private };
                await archive.WriteEntryAsync(entry, cancel);
            }
        }
        stream.Flush(flushToDisk: true);
    }
}
