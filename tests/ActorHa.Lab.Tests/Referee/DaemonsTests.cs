namespace ActorHa.Lab.Tests.Referee;

/// <summary>Which of several processes with a guest's arguments is the guest.</summary>
public sealed class DaemonsTests : IDisposable
{
    private const int Init = 1, Gone = 10, Guest = 11, Other = 12;
    private readonly string _table = Directory.CreateTempSubdirectory("ah-table-").FullName;

    [Theory]
    [InlineData("kvm -id 101 -daemonize")]
    [InlineData("qemu-system-x86_64 -netdev tap,id=net0")]
    public void A_child_that_has_not_yet_executed_its_command_is_no_second_guest(string command)
    {
        Add(Init, 0, "init");
        Add(Guest, Init, command);
        Add(Other, Guest, command);
        Assert.False(Daemons.IsOnTheWay(_table, Guest, command.Split(' ')));
        Assert.True(Daemons.IsOnTheWay(_table, Other, command.Split(' ')));

        Add(Other, Init, command);
        Assert.False(Daemons.IsOnTheWay(_table, Other, command.Split(' ')));
    }

    /// <inheritdoc/>
    public void Dispose() => Directory.Delete(_table, recursive: true);

    private void Add(int pid, int parent, string command)
    {
        var folder = Directory.CreateDirectory($"{_table}/{pid}").FullName;
        File.WriteAllText($"{folder}/stat", $"{pid} (name) S {parent} {Gone} {Gone}");
        File.WriteAllText($"{folder}/cmdline", command.Replace(' ', '\0') + '\0');
    }
}
