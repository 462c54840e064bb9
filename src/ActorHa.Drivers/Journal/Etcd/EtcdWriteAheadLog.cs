using System.Numerics;
using ActorHa.Drivers.Journal.Etcd.Wire;
using Google.Protobuf;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// The write-ahead log in a copy of etcd's data directory. A log file is a sequence of frames: a length of 8 bytes, a record, and padding.
/// The format is that of <c>wal/decoder.go</c> in etcd 3.4 and 3.5.
/// </summary>
internal static class EtcdWriteAheadLog
{
    private const int Alignment = 8;

    /// <summary>The upper byte of a frame's length says how much padding follows the record.</summary>
    private const int PaddingShift = 56;

    /// <summary>
    /// Marks every entry of the log as committed, because <c>--force-new-cluster</c> drops all others. Otherwise a write could be lost:
    /// <list type="number">
    /// <item>etcd syncs the entry, and acknowledges the write when a majority has it.</item>
    /// <item>The note that it is committed reaches the disk only with the next entry, and the database is written up to 60 s later.</item>
    /// <item>The power fails before both.</item>
    /// </list>
    /// An entry that no majority had is kept too. Its writer had to allow for that, because it got no answer.
    /// </summary>
    public static void CommitAll(string dataDirectory)
    {
        var folder = Path.Combine(dataDirectory, "member", "wal");
        if (!Directory.Exists(folder)) return;

        // A new file begins with the state, but the newest entry may still be in the file before it.
        var files = Directory.GetFiles(folder, "*.wal").Order(StringComparer.Ordinal).TakeLast(2).ToList();
        var end = new LogEnd();
        try
        {
            foreach (var file in files) Read(file, end);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException)
        {
            // etcd decides whether the damage is a torn write that it can repair.
            return;
        }

        if (end.State is not { } state || state.Commit >= end.LastIndex) return;
        state.Commit = end.LastIndex;
        Append(files[^1], end, state);
    }

    private static void Read(string file, LogEnd end)
    {
        using var reader = new BinaryReader(File.OpenRead(file));
        var size = reader.BaseStream.Length;
        for (end.Offset = 0; size - end.Offset >= sizeof(ulong); end.Offset = reader.BaseStream.Position)
        {
            var header = reader.ReadUInt64();
            var length = (long)(header & ((1UL << PaddingShift) - 1));

            // The unused part of a file is filled with zeros.
            if (length == 0) return;
            if (length > size - end.Offset) throw new InvalidDataException($"{file} ends within a record");

            var record = WalRecord.Parser.ParseFrom(reader.ReadBytes((int)length));
            reader.ReadBytes(PaddingAfter(length));
            end.Crc = record.Crc;
            if (record.Type == WalRecord.Types.RecordType.Entry) end.LastIndex = RaftEntry.Parser.ParseFrom(record.Data).Index;
            if (record.Type == WalRecord.Types.RecordType.State) end.State = RaftState.Parser.ParseFrom(record.Data);
        }
    }

    private static void Append(string file, LogEnd end, RaftState state)
    {
        var data = state.ToByteString();
        var crc = ~data.Aggregate(~end.Crc, BitOperations.Crc32C);
        var record = new WalRecord { Type = WalRecord.Types.RecordType.State, Crc = crc, Data = data }.ToByteArray();
        var padding = PaddingAfter(record.Length);
        var paddingNote = padding == 0 ? 0 : (0x80UL | (uint)padding) << PaddingShift;

        using var writer = new BinaryWriter(File.OpenWrite(file));
        writer.BaseStream.SetLength(end.Offset);
        writer.BaseStream.Position = end.Offset;
        writer.Write((uint)record.Length | paddingNote);
        writer.Write(record);
        writer.Write(new byte[padding]);
    }

    private static int PaddingAfter(long length) => (int)(-length & (Alignment - 1));

    /// <summary>What has been read so far.</summary>
    private sealed class LogEnd
    {
        /// <summary>Where the next frame of the current file would begin.</summary>
        public long Offset { get; set; }

        /// <summary>The running checksum over the data of all records.</summary>
        public uint Crc { get; set; }

        /// <summary>The index of the entry that was written last. It has replaced all earlier entries from that index on.</summary>
        public ulong LastIndex { get; set; }

        public RaftState? State { get; set; }
    }
}
