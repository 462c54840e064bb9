using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Drivers.Tests.Hooks;

/// <summary>The hook that <c>actorha hook on</c> sets, for one VM and a host's own folders.</summary>
/// <param name="driver">Who asks it.</param>
/// <param name="folder">For what belongs to it.</param>
/// <param name="runtimeDirectory">Where this host's VMs have their folders.</param>
internal sealed class OwnHook(string driver, string folder, string runtimeDirectory)
{
    /// <summary>Where the agent lays its permits down.</summary>
    public string Permits => Path.Combine(runtimeDirectory, StartPermits.Folder);

    private string List => Path.Combine(folder, "hook");

    private string Asked => Path.Combine(folder, "asked");

    /// <summary>Writes it where the hypervisor looks.</summary>
    public Task SetAsync(string file, VmName vm, string id)
    {
        Manage(vm, id);
        return SetAsync(file);
    }

    /// <summary>The same, without a VM that is managed.</summary>
    /// <param name="file">Where the hypervisor looks.</param>
    /// <param name="uptime">What says how long the host has been up.</param>
    public async Task SetAsync(string file, string uptime = "/proc/uptime")
    {
        // Who is asked writes down what.
        string[] actorha = ["sh", "-c", $"echo \"$@\" > '{Asked}.new'; mv '{Asked}.new' '{Asked}'", "actorha"];
        var text = HookScript.Text(new HookSettings(driver, List, Permits, "/nowhere", actorha));
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        await File.WriteAllTextAsync(file, text.Replace("uptime='/proc/uptime'", $"uptime='{uptime}'", StringComparison.Ordinal));
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    /// <summary>The list has this VM.</summary>
    public void Manage(VmName vm, string id) =>
        new ManagedVmList(List).Write([new ManagedVm(driver, id, vm.Value, "", "hosta")], _ => true);

    /// <summary>The sentence of a refusal, and that the start was passed on.</summary>
    public async Task RefusedAsync(string said, VmName vm)
    {
        Assert.Contains($"ActorHa runs {vm}: this start was passed on as 'actorha vm start {vm}'", said, StringComparison.Ordinal);
        await Qemu.Bench.UntilAsync(() => File.Exists(Asked));
        Assert.Equal($"--timeout 10s vm start {vm}\n", await File.ReadAllTextAsync(Asked));
    }
}
