using ActorHa.Ports.Api;

namespace ActorHa.Site.Tests;

/// <summary>Other QEMU processes with a guest's name on its own host, on the same site.</summary>
public sealed partial class FaultTests
{
    private const string PausedQemu = "qemu-system-x86_64 -name mail -machine q35,accel=tcg -m 32 -nodefaults -display none -S";

    [SiteFact]
    [Trait("Length", "Medium")]
    public async Task A_users_own_qemu_with_a_guests_name_does_not_get_the_guest_killed()
    {
        var before = await InsideAsync("pgrep -x ah-mail");
        var users = await SpawnAsync($"setpriv --reuid=4711 --regid=4711 --clear-groups {PausedQemu}");
        await UntilAsync("it to be listed as unmanaged", async () => await UnmanagedAsync() == 1);
        Assert.Equal(before, await InsideAsync("pgrep -x ah-mail"));
        Assert.DoesNotContain(await EventsAsync("witness"), e => e.Name is "VmStrayFound" or "VmAdopted");

        await InsideAsync($"kill {users}");
        await UntilAsync("it to be forgotten", async () => await UnmanagedAsync() == 0);
        await EndAsync();
    }

    /// <summary>The copy is paused, so it writes nothing.</summary>
    [SiteFact]
    [Trait("Length", "Medium")]
    public async Task A_second_copy_on_the_guests_own_host_is_noticed_and_ended()
    {
        var disk = Path.Combine(Site.Paths.Shared, "mail.img");
        var copy = await SpawnAsync($"{PausedQemu} -drive file={disk},format=raw,if=virtio,cache=none,file.locking=off");
        await UntilAsync("its end", async () => (await EventsAsync("witness")).Any(e => e.Name == "VmStrayStopped"));
        Assert.Equal("", await InsideAsync($"cat /proc/{copy}/cmdline 2>/dev/null; true"));

        await UntilAsync("all to be protected and running", Running.IsReadyAsync);
        await NobodyFencedAsync();
        await Site.CommandAsync(ApiContract.Vm, new VmCommand("mail", VmAction.Start, null, "test"));
        await EndAsync();
    }

    private async Task<int> UnmanagedAsync() =>
        (await Running.StatusAsync("applejack"))!.Members.Single(member => member.Name == "applejack").RunningUnmanaged().Count;

    /// <summary>Starts a program on applejack, and returns its pid there.</summary>
    private Task<string> SpawnAsync(string command) => InsideAsync($"{command} </dev/null >/dev/null 2>&1 & echo $!");

    private async Task<string> InsideAsync(string script) => (await Lab.AskAsync("inside", "applejack", "sh", "-c", script)).Text.Trim();
}
