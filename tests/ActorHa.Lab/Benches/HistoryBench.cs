using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ActorHa.Core;
using ActorHa.Drivers.Journal.Etcd;

namespace ActorHa.Lab.Benches;

/// <summary>
/// What ten years of entries cost: an agent's start until its first write is accepted, from etcd alone and from its own copy, and a
/// question about one VM. A real etcd and a real agent (a witness under maintenance) on this machine; needs no root.
/// </summary>
public sealed partial class HistoryBench : IAsyncDisposable
{
    private const int Questions = 10;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private readonly string _folder = Directory.CreateTempSubdirectory("actorha-bench-").FullName;
    private readonly int[] _ports = FreePorts(5);
    private readonly TextWriter _output;
    private Process? _etcd;
    private Process? _agent;

    private HistoryBench(TextWriter output) => _output = output;

    private string Etcd => $"http://127.0.0.1:{_ports[0]}";

    private string EtcdPeer => $"http://127.0.0.1:{_ports[1]}";

    private string Socket => Path.Combine(_folder, "s");

    /// <summary>Words: <c>[--entries 100000]</c>.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> words, TextWriter output)
    {
        var entries = words switch
        {
            [] => 100_000,
            ["--entries", var n] when int.TryParse(n, CultureInfo.InvariantCulture, out var count) && count >= 100 => count,
            _ => throw new LabException("usage: bench history [--entries 100000]"),
        };
        await using var bench = new HistoryBench(output);
        await bench.MeasureAsync(entries);
        return 0;
    }

    private async Task MeasureAsync(int entries)
    {
        _etcd = Start("etcd", "etcd", $"--data-dir={_folder}/etcd", $"--listen-client-urls={Etcd}", $"--advertise-client-urls={Etcd}",
            $"--listen-peer-urls={EtcdPeer}", $"--initial-advertise-peer-urls={EtcdPeer}", $"--initial-cluster=default={EtcdPeer}",
            "--unsafe-no-fsync", "--log-level=error", "--snapshot-count=5000");
        await using var members = new EtcdConnections(new EtcdOptions { Members = [new EtcdEndpoint(new("witness"), new Uri(Etcd))] });
        await using var journal = new EtcdJournalStore(members, "bench");
        Bench.Progress($"{entries} entries are written");
        await new YearsOfEntries(journal, entries).WriteAsync(n => { if (n % 10_000 == 0) Bench.Progress($"{n}"); });
        WriteSettings();
        await SayAsync($"{entries} entries over ten years; start of an agent → its first accepted write");
        await SayAsync($"  from etcd alone                     {await StartAsync(journal, entries)}");
        Bench.Progress("its history database is built");
        var copied = Stopwatch.GetTimestamp();
        await CopiedAsync(entries);
        await SayAsync($"  (its database was complete after    {Stopwatch.GetElapsedTime(copied).TotalSeconds:0} s more)");
        for (var i = 1; i <= 3; i++)
        {
            await EndAgentAsync();
            await SayAsync($"  from its own history database       {await StartAsync(journal, entries + i)}");
        }
        string[] question = ["history", "--vm", "mail", "--since", $"{DateTime.Now.AddDays(-300):yyyy-MM-dd}"];
        var times = new List<double>();
        for (var i = 0; i < Questions; i++) times.Add(Ask(question));
        times.Sort();
        var load = File.ReadAllText("/proc/loadavg").Split(' ')[0];
        await SayAsync($"actorha {string.Join(' ', question)}, the whole command (load {load} on {Environment.ProcessorCount} processors)");
        await SayAsync($"  {times[0]:0} to {times[^1]:0} ms, median {times[Questions / 2]:0} ms");
    }

    /// <summary>Until an entry of this very agent is committed.</summary>
    private async Task<string> StartAsync(EtcdJournalStore journal, long known)
    {
        var began = Stopwatch.GetTimestamp();
        _agent = Start("agent", "dotnet", Program("actorha-agent.dll"), "--config", Path.Combine(_folder, "agent.conf"));
        while ((await journal.ReadAsync(known, TimeSpan.FromSeconds(5), CancellationToken.None)).Entries.Count == 0)
        {
            if (_agent.HasExited || Stopwatch.GetElapsedTime(began) > Patience)
                throw new LabException($"the agent writes nothing:\n{LogOf("agent")}");
            await Task.Delay(5);
        }
        var (took, worked) = (Stopwatch.GetElapsedTime(began), _agent.TotalProcessorTime);
        return $"{took.TotalSeconds,5:0.0} s; it worked for {worked.TotalSeconds:0.0} s of them";
    }

    /// <summary>Until its log says that the copy holds the state after all entries.</summary>
    private async Task CopiedAsync(long entries)
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < Patience; await Task.Delay(200))
            if (Held().Matches(LogOf("agent")).Any(m => long.Parse(m.Groups[1].Value, CultureInfo.InvariantCulture) > entries)) return;
        throw new LabException(
            $"the history database does not have {entries} entries after {Patience.TotalMinutes:0} min:\n{LogOf("agent")}");
    }

    /// <summary>Milliseconds that the command takes, from its start to its end.</summary>
    private double Ask(IReadOnlyList<string> words)
    {
        var began = Stopwatch.GetTimestamp();
        var said = Tool.Run(null, ["dotnet", Program("actorha.dll"), "--socket", Socket, .. words]);
        var took = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return said.Contains("mail", StringComparison.Ordinal) ? took : throw new LabException($"no entry about mail: {said}");
    }

    private void WriteSettings()
    {
        var key = Path.Combine(_folder, "key");
        File.WriteAllText(key, new string('a', 64));
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        File.WriteAllText(Path.Combine(_folder, "agent.conf"), $$"""
            member {
              name = witness, cluster = bench, role = witness, state-dir = "{{_folder}}/state", api-socket = "{{Socket}}"
              heartbeat { listen = "127.0.0.1:{{_ports[2]}}", key-file = "{{key}}" }
              peers {
                applejack { heartbeat = "127.0.0.1:{{_ports[3]}}", etcd = none }
                rainbowdash { heartbeat = "127.0.0.1:{{_ports[4]}}", etcd = none }
              }
              etcd.endpoint = "{{Etcd}}"
            }
            """);
    }

    private async Task EndAgentAsync()
    {
        if (_agent is not { HasExited: false } agent) return;
        // As after a crash: a start must not hang on an orderly end.
        agent.Kill();
        await agent.WaitForExitAsync();
        agent.Dispose();
    }

    /// <summary>Through a shell that turns into the program: its words go to a file, for no pipe here can fill up and block it.</summary>
    private Process Start(string name, params IReadOnlyList<string> words)
    {
        const string turn = "log=$1; shift; exec \"$@\" >>\"$log\" 2>&1";
        return Process.Start(new ProcessStartInfo("/bin/sh", ["-c", turn, "sh", Path.Combine(_folder, $"{name}.log"), .. words]))!;
    }

    private static string Program(string name) => Path.Combine(AppContext.BaseDirectory, name);

    [GeneratedRegex("holds the state after entry ([0-9]+)")]
    private static partial Regex Held();

    private string LogOf(string name) => File.ReadAllText(Path.Combine(_folder, $"{name}.log"));

    private async Task SayAsync(string line)
    {
        await _output.WriteLineAsync(line);
        await _output.FlushAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await EndAgentAsync();
        if (_etcd is { } etcd)
        {
            etcd.Kill();
            await etcd.WaitForExitAsync();
            etcd.Dispose();
        }
        Directory.Delete(_folder, recursive: true);
    }

    private static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToArray();
        foreach (var listener in listeners) listener.Start();
        var ports = listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port).ToArray();
        foreach (var listener in listeners) listener.Stop();
        return ports;
    }
}
