using ActorHa.Agent.Guests;
using ActorHa.Ports.Api;

namespace ActorHa.Agent.Tests.Vms;

/// <summary>The code of <c>actorha vm add</c>, as the agent runs it in its own process.</summary>
public sealed class GuestAddRunnerTests
{
    private const string Config = """
        cluster {
          name = site
          hosts { applejack { memory = 2G, fencing = [] }, rainbowdash { memory = 2G, fencing = [] } }
          witnesses = [ witness ]
          vms {}
        }
        """;

    private const string Domain = "<domain type='kvm'><name>wiki</name><memory>65536</memory></domain>";

    private static readonly ListedGuestDto Wiki =
        new("wiki", "libvirt", "wiki", "libvirt/wiki", "applejack", false, false, GuestProtection.Unprotected, "");

    private readonly List<ApplyConfigCommand> _commands = [];

    private GuestAddApi RefusingCluster => new(
        () => new ConfigDto(7, "", Config),
        () => throw new NotSupportedException(),
        () => Task.FromResult(new GuestListDto([Wiki])),
        (_, _) => Task.FromResult(new GuestFilesDto(new Dictionary<string, string> { ["wiki.xml"] = Domain }, null)),
        command =>
        {
            _commands.Add(command);
            return Task.FromResult(new CommandResult(false, "no quorum"));
        });

    [Fact]
    public async Task The_new_configuration_is_sent_in_the_operators_name_and_a_refusal_is_returned()
    {
        Assert.Equal("refused: no quorum", await AddAsync(RefusingCluster));

        var command = Assert.Single(_commands);
        Assert.Equal("anna", command.Operator);
        Assert.Contains("<name>wiki</name>", command.Text);
        Assert.Equal("wiki", Assert.Single(command.KeepStopped!));
    }

    [Fact]
    public async Task An_exception_in_the_import_becomes_a_message() =>
        Assert.Equal("actorha: disk full", await AddAsync(RefusingCluster with { Files = (_, _) => throw new IOException("disk full") }));

    [Fact]
    public async Task A_hanging_import_ends_with_its_timeout()
    {
        var hanging = RefusingCluster with { Files = (_, _) => new TaskCompletionSource<GuestFilesDto>().Task };

        Assert.Contains("the import has not ended", await AddAsync(hanging, timeoutSeconds: 1));
        Assert.Empty(_commands);
    }

    private static Task<string?> AddAsync(GuestAddApi api, int timeoutSeconds = 300) =>
        new GuestAddRunner(api, TimeSpan.FromSeconds(timeoutSeconds)).AddAsync([Wiki.Key], "anna", CancellationToken.None);
}
