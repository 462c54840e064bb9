using ActorHa.Cli.Commands;
using ActorHa.Cli.Setup;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Journal;
using ActorHa.Drivers.Journal.Etcd;
using ActorHa.Ports;
using ActorHa.Setup;
using ActorHa.Setup.Secrets;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Recovery;

/// <summary>This member's own copy of the journal, in etcd's data directory. Reading and replacing it needs no majority.</summary>
internal sealed class LocalJournal(CommandContext call, SetupMachine machine, MemberSettings settings)
{
    private readonly string _program = call.Terminal.Host.At("/usr/bin/etcd");
    private readonly string _data = machine.Files.EtcdData;

    /// <summary>Where a recovery keeps the former data directory.</summary>
    public string Former => $"{_data}.before-recovery";

    private string Copy => $"{_data}.copy";

    private string Prepared => $"{_data}.recovered";

    /// <summary>The highest head that this member has seen or heard of; null if that is not on its disk.</summary>
    public static JournalHead? Seen(MemberSettings settings)
    {
        var file = Path.Combine(settings.StateDir, "seen-head");
        try
        {
            return File.Exists(file) ? JournalHead.Parse(File.ReadAllText(file).Trim()) : null;
        }
        catch (FormatException e)
        {
            throw new SetupException($"{file} is damaged: remove it, and run this command again", e);
        }
    }

    /// <summary>Replays the journal with the checks of a starting agent. etcd is stopped while its directory is copied.</summary>
    /// <exception cref="SetupException">There is no usable journal.</exception>
    public async Task<DecisionEngine> ReadAsync()
    {
        machine.Print("Reading this member's copy of the journal.");
        try
        {
            CopyDataDirectory();
            await using var etcd = await OfflineEtcd.OpenCopyAsync(_program, settings.Cluster, Copy, call.Cancel);
            var engine = await ReplayAsync(etcd);
            if (engine.ReadOnly is { } why) throw new JournalUnavailableException(why);
            return engine.State.ConfigNumber > 0 ? engine : throw new JournalUnavailableException("it is empty");
        }
        catch (Exception e) when (e is JournalUnavailableException or IOException)
        {
            throw new SetupException($"this member's copy of the journal cannot be used: {e.Message}", e);
        }
        finally
        {
            Delete(Copy);
        }
    }

    /// <summary>Builds the data directory of the recovered cluster beside the present one.</summary>
    /// <exception cref="SetupException">The directory could not be built.</exception>
    public async Task PrepareAsync(RecoveryEntry first)
    {
        Delete(Prepared);
        var self = new EtcdEndpoint(settings.Name, settings.Etcd.Endpoint);
        var peerUrl = MemberAddress.AllOf(settings)[0].EtcdPeer;
        try
        {
            await using var etcd = await OfflineEtcd.CreateAsync(_program, settings.Cluster, Prepared, self, peerUrl, call.Cancel);
            await etcd.Checkpoints.BeginAsync(first, call.Cancel);
        }
        catch (JournalUnavailableException e)
        {
            throw new SetupException($"the recovered journal cannot be written: {e.Message}", e);
        }

        if (machine.Run("chown", "-R", "etcd:", Prepared) is { } why) throw new SetupException($"etcd cannot be given its data: {why}");
    }

    /// <summary>Puts the prepared directory in the place of the present one. etcd must be stopped.</summary>
    public void Replace()
    {
        Delete(Former);
        Directory.Move(_data, Former);
        Directory.Move(Prepared, _data);
        machine.Run("sync", Path.GetDirectoryName(_data)!);
    }

    /// <summary>Removes a prepared directory that was not used.</summary>
    public void Discard() => Delete(Prepared);

    private void CopyDataDirectory()
    {
        Delete(Copy);
        machine.Services.Halt(MemberServices.Etcd);
        try
        {
            UndoHalfReplacement();
            foreach (var file in Directory.EnumerateFiles(_data, "*", SearchOption.AllDirectories))
            {
                var target = Path.Combine(Copy, Path.GetRelativePath(_data, file));
                Directory.CreateDirectory(Path.GetDirectoryName(target)!);
                File.Copy(file, target);
            }
        }
        finally
        {
            machine.Services.TryStart(MemberServices.Etcd);
        }
    }

    /// <summary>The power may have failed between the two moves of <see cref="Replace"/>.</summary>
    private void UndoHalfReplacement()
    {
        var hasLog = Directory.Exists(Path.Combine(_data, "member", "wal"));
        if (hasLog || !Directory.Exists(Prepared)) return;
        Delete(_data);
        Directory.Move(Former, _data);
    }

    private async Task<DecisionEngine> ReplayAsync(OfflineEtcd etcd)
    {
        var keys = new JournalKeys();
        if (machine.Files.AreUsedBy(settings)) keys.Load(machine.Files, settings);
        var view = new View { Self = settings.Name, Run = AgentRun.Of(Readers.Today, "offline"), Keys = keys };
        var engine = new DecisionEngine(view with { Wall = call.Terminal.Clock.GetUtcNow() }, seen: null, otherAuthority: []);
        await JournalReplay.CatchUpAsync(engine, etcd.Journal, etcd.Checkpoints, call.Cancel);
        return engine;
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
    }
}
