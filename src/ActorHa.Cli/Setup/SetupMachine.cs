using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Setup.Checks;
using ActorHa.Setup.Joining;
using ActorHa.Setup.Services;

namespace ActorHa.Cli.Setup;

/// <summary>The machine that is being set up: its checks, its services, and the waits between the steps.</summary>
internal sealed class SetupMachine(CommandContext call)
{
    private const string Agent = MemberServices.Agent;

    /// <summary>Long enough for a Raspberry Pi with a slow SD card.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan RestartsWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300);
    private static readonly Version OldestEtcd = new(3, 4);

    /// <summary>The machine's files.</summary>
    public SetupFiles Files { get; } = new(call.Terminal.Host);

    /// <summary>The machine's etcd and agent.</summary>
    public IServiceControl Services { get; } = MemberServices.Of(call.Terminal.Host);

    /// <summary>Where a person finds etcd's log.</summary>
    public string EtcdLog => Services.LogHint(MemberServices.Etcd);

    /// <summary>Whether it is the witness's container.</summary>
    public bool IsContainer => WitnessContainer.IsThis(call.Terminal.Host);

    /// <summary>The machine's IP addresses, without loopback and link-local ones.</summary>
    public static IReadOnlyList<IPAddress> Addresses => [.. LocalNetwork.OfThisMachine().Own.Select(own => own.Address)];

    /// <summary>The machine's host name, as a member would be called.</summary>
    public static string Name => Environment.MachineName.ToLowerInvariant();

    /// <summary>Whether it is a node of Proxmox VE.</summary>
    public bool IsProxmox => Directory.Exists(call.Terminal.Host.At("/etc/pve/nodes"));

    /// <summary>The member's settings.</summary>
    /// <exception cref="SetupException">The machine is not a member, or its file is wrong.</exception>
    public MemberSettings Settings()
    {
        RequireRoot();
        if (!File.Exists(Files.Member)) throw new SetupException("this machine is not a member: run actorha init, or actorha join TOKEN");
        var read = MemberSettingsReader.Load(Files.Member);
        return read.Settings ?? throw new SetupException($"{read.Errors[0]}");
    }

    /// <exception cref="SetupException">The user is not root.</exception>
    private void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess && !IsContainer) throw new SetupException("only root may do this: use sudo");
    }

    /// <summary>Keeps two set-up commands on one machine apart.</summary>
    /// <exception cref="SetupException">Another one is running.</exception>
    public IDisposable Lock()
    {
        RequireRoot();
        try
        {
            return new FileStream(
                call.Terminal.Host.At("/run/actorha-setup.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e)
        {
            throw new SetupException("another actorha init, join or member command is running on this machine: wait for it", e);
        }
    }

    /// <summary>Everything that keeps this machine from becoming that member.</summary>
    public IEnumerable<string> Obstacles(MemberAddress self, bool isWitness, bool hasDashboard)
    {
        foreach (var obstacle in Services.Obstacles(isWitness)) yield return obstacle;
        if (EtcdVersion() is not { } etcd || etcd < OldestEtcd) yield return "etcd 3.4 or later is missing: apt-get install etcd-server";
        if (Directory.Exists(Files.EtcdData))
            yield return $"{Files.EtcdData} holds the journal of an earlier cluster: move it away if that cluster is gone";
        if (!isWitness && IsProxmox && self.Name != Name)
            yield return $"this Proxmox VE node is called {Name}, not {self.Name}: the member must have the node's name";
        if (!Addresses.Contains(self.Address))
        {
            yield return $"{self.Name} is to have the address {self.Address}, and this machine has {string.Join(", ", Addresses)}";
            if (IsContainer && isWitness)
                yield return "a container on a bridge cannot be the witness: run it on that machine with --network host";
            yield break;
        }

        int[] ports = [MemberAddress.EtcdPort, MemberAddress.EtcdPeerPort, MemberAddress.HeartbeatPort, MemberAddress.JoinPort];
        foreach (var port in hasDashboard ? [.. ports, self.Dashboard.Port] : ports)
            if (!IsFree(new(self.Address, port), SocketType.Stream))
                yield return $"TCP port {port} is in use: ss -tlnp sport = {port} names the program";
        if (!IsFree(new(self.Address, MemberAddress.HeartbeatPort), SocketType.Dgram))
            yield return $"UDP port {MemberAddress.HeartbeatPort} is in use: ss -ulnp names the program";
    }

    /// <summary>The first two numbers of the installed etcd's version; null if there is none.</summary>
    public Version? EtcdVersion()
    {
        var program = call.Terminal.Host.At("/usr/bin/etcd");
        if (!File.Exists(program)) return null;
        var output = new ProcessRunner(StepTimeout).Run(new ProcessStartInfo(program, "--version")).ReadOutput();
        var line = output.Split('\n').FirstOrDefault(l => l.StartsWith("etcd Version:", StringComparison.Ordinal));
        return Version.TryParse(line?.Split(':', '-')[1], out var version) ? new Version(version.Major, version.Minor) : null;
    }

    /// <summary>Null if a program succeeds, or else what it said.</summary>
    public string? Run(string program, params string[] arguments) => call.Terminal.Host.Run(program, arguments);

    /// <summary>Starts the agent, now and at every boot, and waits until it has quorum.</summary>
    /// <exception cref="SetupException">The agent does not get that far.</exception>
    public Task<StatusDto> StartAgentAsync()
    {
        Services.Enable(Agent);
        return RetryAsync($"the agent does not get quorum ({Services.LogHint(Agent)})", async () =>
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            return status.Quorate ? status : throw new SetupException(status.QuorateDetail);
        });
    }

    /// <summary>The status; null if the agent does not answer.</summary>
    public async Task<StatusDto?> StatusAsync()
    {
        try
        {
            return await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
        }
        catch (NoAnswerException)
        {
            return null;
        }
    }

    /// <summary>A host that has left a cluster has disabled Proxmox VE's hook, and its agent takes that script for installed.</summary>
    public async Task EnableHookAsync(MemberSettings settings)
    {
        if (!IsProxmox || settings is not { Role: MemberRole.Host, Proxmox.InstallsHook: true }) return;
        var hook = new Hooks.ProxmoxHook(call.Terminal.Host);
        var isOff = hook.Look(null) is { IsInstalled: true, IsOn: false, IsToFinish: false } or { IsDeclined: true };
        if (isOff) await HookCommands.OnAsync(call, hook.Driver);
    }

    /// <summary>The agents restart after a change of the members. If this one stays away, the next step says so.</summary>
    public async Task WaitForAgentAsync()
    {
        for (var began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began) < RestartsWithin; await Task.Delay(Poll, call.Cancel))
        {
            // An agent still answers for some seconds while it stops.
            if (!Services.IsActive(Agent)) continue;
            try
            {
                if (await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel) is { Quorate: true, ConfigNumber: > 0 }) return;
            }
            catch (NoAnswerException)
            {
                // The agent is not back yet.
            }
        }
    }

    /// <summary>Issues a token, and waits until the agent accepts it.</summary>
    /// <exception cref="SetupException">The agent does not accept it.</exception>
    public async Task<IssuedToken> IssueTokenAsync(MemberSettings settings, MemberAddress member, bool isWitness)
    {
        var token = new JoinTokenStore(Files, call.Terminal.Clock).Issue(settings.Heartbeat.Listen.Address, member, isWitness);
        await RetryAsync($"the agent accepts no joins ({Services.LogHint(Agent)})", () => new JoinClient(token).AskAsync(call.Cancel));
        return new(member.Name, $"{member.Address}", isWitness, token.ToText());
    }

    /// <summary>Prints the commands that use a token.</summary>
    public void Print(IssuedToken issued, bool mayHaveContainer = false)
    {
        Print("");
        Print($"On {issued.Member} ({issued.Address}), run within {JoinTokenStore.Lifetime.TotalMinutes:0} minutes:");
        Print($"  actorha join {issued.Token}");
        if (!issued.IsWitness) return;
        Print("or, with Docker or Podman instead of the package (docs/witness.md):");
        if (mayHaveContainer) Print($"  {WitnessContainer.RemoveCommand}");
        foreach (var line in WitnessContainer.RunCommand(issued.Token)) Print($"  {line}");
    }

    /// <summary>Prints what a person must still do here. It tries the fence devices, unless their faults are known.</summary>
    public async Task PrintRemainingAsync(
        MemberSettings settings, Core.ClusterConfig config, IReadOnlyList<FindingDto>? deviceFaults, IEnumerable<FindingDto> undone)
    {
        deviceFaults ??= await FenceDeviceTrial.RunAsync(call.Terminal.Host, config, settings.Name, settings.Secrets, call.Cancel);
        var findings = MachineChecks.OfSetup(CheckedMachine.Of(call.Terminal.Host, settings, config));
        RemainingSetupSteps.Print(call.Terminal, $"Left to do on {settings.Name}:", [.. findings, .. deviceFaults, .. undone]);
    }

    /// <summary>Repeats a step until it succeeds.</summary>
    /// <exception cref="SetupException">The step still fails after the time limit.</exception>
    public async Task<T> RetryAsync<T>(string failure, Func<Task<T>> step)
    {
        for (var began = Stopwatch.GetTimestamp(); ; await Task.Delay(Poll, call.Cancel))
        {
            try
            {
                return await step();
            }
            catch (Exception e) when (e is SetupException or NoAnswerException)
            {
                if (Stopwatch.GetElapsedTime(began) > StepTimeout)
                    throw new SetupException($"{failure}: {e.Message}; run the same command again to continue", e);
            }
        }
    }

    /// <summary>Prints a line.</summary>
    public void Print(string line) => call.Terminal.Out.WriteLine(Terminal.Plain(line));

    /// <exception cref="SetupException">There are obstacles; it has one line for each.</exception>
    public static void Refuse(IEnumerable<string> obstacles)
    {
        if (obstacles.ToList() is { Count: > 0 } found) throw new SetupException(string.Join('\n', found));
    }

    internal static bool IsFree(IPEndPoint at, SocketType type)
    {
        try
        {
            // For TCP, .NET sets SO_REUSEADDR as the servers do. Connections to a lost member that are still closing then do not count.
            using var socket = new Socket(at.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
            socket.Bind(at);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
