using ActorHa.Lab.Referee;

namespace ActorHa.Lab.Tests.Referee;

public sealed class ProcessSamplerTests : IDisposable
{
    private readonly string _table = Directory.CreateTempSubdirectory("ah-table-").FullName;

    [Fact]
    public async Task Only_the_guests_of_its_own_lab_count()
    {
        Add(1, "/system.slice/actorha-vm-mail-1.scope");
        Add(2, "/actorha-lab-other/applejack");
        Add(3, "/actorha-lab/applejack");
        await using var sampler = new ProcessSampler(table: _table, group: "actorha-lab");
        await SeenAsync(sampler, 3);
        // The scan that finds this one begins after the first scan has ended.
        Add(4, "/actorha-lab/rainbowdash/machine.slice");
        await SeenAsync(sampler, 4);
        Assert.Equal([3, 4], sampler.Lives.Select(life => life.Pid).Order());
    }

    public void Dispose() => Directory.Delete(_table, recursive: true);

    private static async Task SeenAsync(ProcessSampler sampler, int pid)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!sampler.Lives.Any(life => life.Pid == pid)) await Task.Delay(10, limit.Token);
    }

    private void Add(int pid, string group)
    {
        var process = Directory.CreateDirectory(Path.Combine(_table, $"{pid}")).FullName;
        File.WriteAllText(Path.Combine(process, "cgroup"), $"0::{group}\n");
        File.WriteAllText(Path.Combine(process, "cmdline"), "qemu-system-x86_64\0-append\0ah.vm=mail ah.host=applejack ah.epoch=1\0");
    }
}
