using ActorHa.Agent.Api;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Os;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Libvirt;
using ActorHa.Hooks;
using ActorHa.Ports;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Guests;

/// <summary>Lists all guests of the site, and helps to add those that are not managed.</summary>
public sealed class GuestModule
{
    private static readonly TimeSpan AddWithin = TimeSpan.FromMinutes(5), LookWithin = TimeSpan.FromSeconds(3);

    private readonly AgentContext _agent;
    private readonly ForecastModule _forecasts;
    private readonly GuestFileForwarder _files;

    /// <summary>Registers the module.</summary>
    public GuestModule(AgentContext agent, ForecastModule forecasts)
    {
        (_agent, _forecasts) = (agent, forecasts);
        var (self, files) = (agent.Who.Name, new GuestFiles(agent.Settings.Proxmox.ConfigDir, new LibvirtOptions().DefinitionDirectory));
        var disks = agent.Parts.Hypervisor is IUsesStorage storage ? new GuestDiskCheck(self, storage, LookWithin) : null;
        _files = new GuestFileForwarder(self, Read)
        {
            Signing = () => agent.ReadModel.Now?.State.Trust?.Key is { } key ? (agent.Keys, key) : null,
        };
        Adder = new GuestAdder(self, AddAsync);
        agent.ClusterServices.AddRange([_files, Adder]);
        if (!agent.Who.IsHost) return;
        var job = new NewGuestJob(() => agent.ReadModel.Now, AddAsync, TimeProvider.System, agent.Logs.CreateLogger("guests"));
        agent.Jobs.Add("new guests", job.RunAsync);

        GuestFilesDto Read(string key)
        {
            if (agent.ReadModel.Now is not { State: var s }) return GuestFiles.Refused($"{self} has not read the journal yet");
            var read = files.Read(s, self, key);
            return disks?.AddWarnings(s, key, read) ?? read;
        }
    }

    /// <summary>Has a guest's host protect it.</summary>
    public GuestAdder Adder { get; }

    /// <summary>Adds the routes.</summary>
    public void Map(ApiServer server, StatusPage status)
    {
        server.Show(ApiContract.Guests, async () =>
        {
            var forecast = await _forecasts.AnswerAsync();
            return _agent.ReadModel.Now is { } now ? GuestListMapper.Of(now.State, status.Page().Vms, forecast) : new([]);
        });
        server.Show(ApiContract.GuestFiles, async query => await FilesAsync(new($"{query["host"]}"), $"{query["key"]}"));
    }

    private Task<GuestFilesDto> FilesAsync(MemberName host, string key)
    {
        var s = _agent.ReadModel.Now?.State ?? ClusterState.Empty;
        return _files.AskAsync(host, key, s.Config.Hosts.Keys.Where(other => other != host && s.Host(other).IsLiving));
    }

    private async Task<string?> AddAsync(GuestAddRequested request)
    {
        var (self, state) = (_agent.Who.Name, _agent.ReadModel.Now?.State ?? ClusterState.Empty);
        return HostInventory.Unmanaged(state, self).FirstOrDefault(guest => guest.Id == request.Id) is { } found
            ? await AddAsync([NewGuests.IgnoreEntry(found)], PlainText.Short(request.Operator), CancellationToken.None)
            : $"{self} has no unprotected guest of this name";
    }

    /// <summary>By the command that people use, so that there is one import with one set of checks.</summary>
    private async Task<string?> AddAsync(IReadOnlyList<string> keys, string by, CancellationToken stop)
    {
        string[] command = [.. HookSettings.InstalledCommand(), "--socket", _agent.Settings.ApiSocket, "vm", "add", "--yes", .. keys];
        using var process = UserProgram.Start(command, [("USER", by)]);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(AddWithin);
        await using var kill = timeout.Token.Register(process.Kill);
        var error = UserProgram.BeginningAsync(process.StandardError.BaseStream, stop);
        await Task.WhenAll(error, UserProgram.BeginningAsync(process.StandardOutput.BaseStream, stop), process.WaitForExitAsync(stop));
        return process.ExitCode == 0 ? null : await error;
    }
}
