using ActorHa.Core;
using ActorHa.Hooks;

namespace ActorHa.Drivers.Tests.Libvirt;

/// <summary>The real hook on a bench's libvirt. The test answers its requests in the agent's place; at first it grants them.</summary>
internal sealed class AnsweredHook(LibvirtBench bench)
{
    /// <summary>Its arguments are those of <c>actorha --timeout T hook request VM DRIVER PURPOSE PID</c>.</summary>
    private const string Agent = """
        cat > /dev/null
        echo "$7 $8" > "$0/asked.new" && mv "$0/asked.new" "$0/asked"
        while [ -e "$0/hold" ]; do sleep 0.02; done
        [ -e "$0/refusal" ] || exit 0
        cat "$0/refusal"
        exit 1
        """;

    public string Permits => Path.Combine(bench.RuntimeDirectory, StartPermits.Folder);

    /// <summary>What the last request was for; null before the first.</summary>
    public string? Purpose => Asked?[0];

    /// <summary>Whether the hook that asked last has exited.</summary>
    public bool HasEnded => Asked is [_, var pid] && !Qemu.Bench.Runs(int.Parse(pid, System.Globalization.CultureInfo.InvariantCulture));

    private string[]? Asked => File.Exists(At("asked")) ? File.ReadAllText(At("asked")).Trim().Split(' ') : null;

    /// <summary>Writes it where libvirt looks.</summary>
    /// <param name="uptime">What says how long the host has been up.</param>
    public void Install(string uptime = "/proc/uptime")
    {
        var text = HookScript.Text(new HookSettings("libvirt", At("hook"), Permits, "/nowhere", ["sh", "-c", Agent, bench.Daemon.Dir]));
        var file = bench.Daemon.Options.HookFile;
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text.Replace("uptime='/proc/uptime'", $"uptime='{uptime}'", StringComparison.Ordinal));
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }

    /// <summary>Puts the bench's VM on the hook's list.</summary>
    public void Manage(DiskSet? disks = null) => new ManagedVmList(At("hook")).Write(
        [new ManagedVm("libvirt", bench.Vm.Value, bench.Vm.Value, "", "hosta") { Disks = disks ?? DiskSet.Empty }], _ => true);

    /// <summary>Requests wait for an answer.</summary>
    public void Hold() => File.WriteAllText(At("hold"), "");

    public void Grant()
    {
        File.Delete(At("refusal"));
        File.Delete(At("hold"));
    }

    public void Refuse(string why) => File.WriteAllText(At("refusal"), $"refused: {why}");

    private string At(string name) => Path.Combine(bench.Daemon.Dir, name);
}
