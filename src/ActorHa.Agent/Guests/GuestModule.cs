using ActorHa.Agent.Api;
using ActorHa.Agent.Forecasting;
using ActorHa.Agent.Modules;
using ActorHa.Core;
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

    /// <summary>Set by <see cref="Map"/>, before the jobs and the management cluster start.</summary>
    private GuestAddRunner? _runner;

    /// <summary>Registers the module.</summary>
    public GuestModule(AgentContext agent, ForecastModule forecasts)
    {
        (_agent, _forecasts) = (agent, forecasts);
        var (self, files) = (agent.Who.Name, new GuestFiles(agent.Settings.Proxmox.ConfigDir, agent.Parts.LibvirtDefinitions));
        var disks = agent.Hypervisor is { } storage ? new GuestDiskCheck(self, storage, LookWithin) : null;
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
    public void Map(ApiServer server, StatusBuilder status)
    {
        server.MapGet(ApiContract.Guests, ListAsync);
        server.MapGet(ApiContract.GuestFiles, async query => await FilesAsync(new($"{query["host"]}"), $"{query["key"]}"));
        _runner = new GuestAddRunner(new(Config, () => status.Build(), ListAsync, FilesAsync, ApplyAsync), AddWithin);

        Task<CommandResult> ApplyAsync(ApplyConfigCommand command) => server.IssueAsync(ApiContract.ConfigApply, command);

        Task<GuestListDto> ListAsync() => _forecasts.WithReportsAsync(site =>
            _agent.ReadModel.Now is { } now ? GuestListMapper.Of(now.State, status.Build().Vms, _forecasts.Of(site), site) : new([]));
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
            : $"{self} has no unmanaged guest of this name";
    }

    private Task<string?> AddAsync(IReadOnlyList<string> keys, string by, CancellationToken stop) =>
        (_runner ?? throw new InvalidOperationException("the routes have not been mapped")).AddAsync(keys, by, stop);

    private ConfigDto Config()
    {
        var state = _agent.ReadModel.Now?.State ?? throw new InvalidOperationException("the journal has not been read yet");
        return new(state.ConfigNumber, state.ConfigSha256, state.ConfigText);
    }
}
