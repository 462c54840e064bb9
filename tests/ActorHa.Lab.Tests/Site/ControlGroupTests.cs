using ActorHa.Testing;

namespace ActorHa.Lab.Tests.Site;

[Trait("Needs", "root")]
public sealed class ControlGroupTests
{
    [NeedsFact(TestLab.Programs, root: true)]
    public async Task Processes_can_be_listed_while_groups_inside_are_removed()
    {
        var host = ControlGroup.Of($"t{Guid.NewGuid():n}");
        host.Create();
        var systemd = Task.Run(() =>
        {
            for (var i = 0; i < 2000; i++) Directory.CreateDirectory(host.Child("short.service").Path).Delete();
        });
        try
        {
            while (!systemd.IsCompleted) Assert.Empty(host.Processes());
        }
        finally
        {
            await systemd;
            host.Remove();
        }
    }
}
