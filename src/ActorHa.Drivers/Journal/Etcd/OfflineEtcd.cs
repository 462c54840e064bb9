using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Ports;

namespace ActorHa.Drivers.Journal.Etcd;

/// <summary>
/// A temporary etcd with one member. It listens only on Unix sockets in a private folder, so no agent and no other member can reach it.
/// </summary>
public sealed class OfflineEtcd : IAsyncDisposable
{
    // etcd takes a Unix socket only in the form HOST:PORT, and creates it in its working directory.
    private const string ClientSocket = "client:1", PeerSocket = "peer:1";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(1);
    private readonly DirectoryInfo _sockets = Directory.CreateTempSubdirectory("actorha-etcd-");
    private readonly Process _process;
    private readonly Task<string> _log;
    private readonly EtcdConnections _members;

    private OfflineEtcd(string program, string cluster, IEnumerable<string> arguments)
    {
        string[] always =
        [
            $"--listen-client-urls=unix://{ClientSocket}", $"--listen-peer-urls=unix://{PeerSocket}", "--logger=zap", "--log-level=error",
        ];
        var start = new ProcessStartInfo(program, [.. always, .. arguments])
        {
            WorkingDirectory = _sockets.FullName,
            RedirectStandardError = true,
        };
        start.Environment.Clear();

        // etcd 3.4 refuses to start on arm64 without this.
        start.Environment["ETCD_UNSUPPORTED_ARCH"] = "arm64";
        _process = Process.Start(start)!;
        _log = _process.StandardError.ReadToEndAsync();
        var socket = Path.Combine(_sockets.FullName, ClientSocket);
        _members = new(new EtcdOptions { Members = [new(new("etcd"), new Uri("http://localhost")) { Socket = socket }] });
        Journal = new EtcdJournalStore(_members, cluster);
        Checkpoints = new EtcdCheckpointStore(_members, cluster);
    }

    /// <summary>The journal in it.</summary>
    public IJournalStore Journal { get; }

    /// <summary>The checkpoints in it.</summary>
    public EtcdCheckpointStore Checkpoints { get; }

    /// <summary>
    /// Opens a copy of a member's data directory without the other members. The copy is good only for reading afterwards: it keeps the
    /// old cluster's ID, and etcd before 3.5.25 may leave former members in it.
    /// </summary>
    /// <exception cref="JournalUnavailableException">etcd does not start on it.</exception>
    public static Task<OfflineEtcd> OpenCopyAsync(string program, string cluster, string folder, CancellationToken cancel)
    {
        EtcdWriteAheadLog.CommitAll(folder);
        string[] arguments = [$"--data-dir={folder}", "--force-new-cluster", $"--advertise-client-urls=unix://{ClientSocket}"];
        return StartAsync(program, cluster, arguments, cancel);
    }

    /// <summary>Creates the data directory of a new etcd cluster. Its ID is new, so the former members cannot talk to it.</summary>
    /// <exception cref="JournalUnavailableException">etcd does not start.</exception>
    public static Task<OfflineEtcd> CreateAsync(
        string program, string cluster, string folder, EtcdEndpoint member, string peerUrl, CancellationToken cancel)
    {
        string[] arguments =
        [
            $"--data-dir={folder}",
            $"--name={member.Name}",
            $"--advertise-client-urls={member.Address.GetLeftPart(UriPartial.Authority)}",
            $"--initial-advertise-peer-urls={peerUrl}",
            $"--initial-cluster={member.Name}={peerUrl}",
            $"--initial-cluster-token={Guid.NewGuid():N}",
        ];
        return StartAsync(program, cluster, arguments, cancel);
    }

    /// <summary>Kills etcd.</summary>
    public async ValueTask DisposeAsync()
    {
        await _members.DisposeAsync();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _sockets.Delete(recursive: true);
    }

    private static async Task<OfflineEtcd> StartAsync(string program, string cluster, string[] arguments, CancellationToken cancel)
    {
        var etcd = new OfflineEtcd(program, cluster, arguments);
        try
        {
            await etcd.WaitForAnswerAsync(cancel);
            return etcd;
        }
        catch
        {
            await etcd.DisposeAsync();
            throw;
        }
    }

    private async Task WaitForAnswerAsync(CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        while (!_process.HasExited)
        {
            try
            {
                await Journal.ReadAsync(long.MaxValue - 1, Attempt, cancel);
                return;
            }
            catch (JournalUnavailableException) when (Stopwatch.GetElapsedTime(began) < StartTimeout)
            {
                // etcd is still replaying its log.
            }
        }

        throw new JournalUnavailableException($"etcd has exited: {PlainText.Short(await _log)}");
    }
}
