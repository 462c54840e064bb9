using System.Collections.Immutable;
using ActorHa.Core;

namespace ActorHa.Setup;

/// <summary>What an agent notes in its state directory for its successors, and for the commands that run without it.</summary>
public sealed class MemberRecords(string stateDirectory)
{
    /// <summary>Has one line for each host that has shown another CA.</summary>
    public string OtherAuthorityFile { get; } = Path.Combine(stateDirectory, "other-ca");

    /// <summary>See <see cref="View.OtherAuthority"/>.</summary>
    public ImmutableArray<MemberName> OtherAuthority => File.Exists(OtherAuthorityFile)
        ? [.. File.ReadAllLines(OtherAuthorityFile).Where(line => line.Length > 0).Select(line => new MemberName(line))]
        : [];

    /// <summary>When this member was last part of a majority; null if that was never noted. It decides nothing.</summary>
    public DateTimeOffset? LastMajority => File.Exists(MajorityFile) ? File.GetLastWriteTimeUtc(MajorityFile) : null;

    private string MajorityFile => Path.Combine(stateDirectory, "last-majority");

    /// <summary>Replaces <see cref="OtherAuthority"/>, and returns when that is on the disk.</summary>
    public void KeepOtherAuthority(IEnumerable<MemberName> hosts) =>
        SetupFiles.WritePrivate(OtherAuthorityFile, string.Concat(hosts.Select(host => $"{host}\n")));

    /// <summary>Sets <see cref="LastMajority"/>.</summary>
    public void NoteMajority(DateTimeOffset now)
    {
        using var file = File.OpenHandle(MajorityFile, FileMode.OpenOrCreate, FileAccess.Write);
        File.SetLastWriteTimeUtc(file, now.UtcDateTime);
    }
}
