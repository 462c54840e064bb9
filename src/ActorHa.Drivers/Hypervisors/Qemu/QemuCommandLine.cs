using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors.Processes;

namespace ActorHa.Drivers.Hypervisors.Qemu;

/// <summary>
/// Builds QEMU's arguments from a VM's definition. They include what a later agent needs to adopt it: see
/// <see cref="QemuProcessArguments"/>.
/// </summary>
internal static class QemuCommandLine
{
    private const string HostMark = "name=opt/actorha/host,string=";

    /// <summary>All arguments after the binary.</summary>
    /// <exception cref="FormatException">The definition is no JSON array of texts, or sets what is the driver's own.</exception>
    internal static List<string> Build(QemuStartPlan plan, string definition)
    {
        string[]? given;
        try
        {
            given = JsonSerializer.Deserialize<string[]>(definition);
        }
        catch (JsonException e)
        {
            throw new FormatException($"the definition is not a JSON array of QEMU arguments: {e.Message}", e);
        }

        if (given is null || Array.Exists(given, a => a is null))
            throw new FormatException("the definition is not a JSON array of QEMU arguments");
        if (Array.Find(given, QemuArguments.IsReservedForDriver) is { } own)
            throw new FormatException($"{own} is reserved for the driver");

        return
        [
            "-name", $"guest={plan.Vm},process={QemuProcessArguments.NameMark}{plan.Vm}",
            "-fw_cfg", QemuProcessArguments.EpochMark + plan.Epoch.Number,
            "-fw_cfg", HostMark + plan.Host.Value.Replace(",", ",,", StringComparison.Ordinal),
            "-no-user-config",
            "-qmp", $"unix:{plan.QmpSocket.Replace(",", ",,", StringComparison.Ordinal)},server=on,wait=off",
            "-pidfile", plan.PidFile,
            .. given.Select(a => Fill(a, plan)),
        ];
    }

    private static string Fill(string argument, QemuStartPlan plan) => argument
        .Replace("{vm}", plan.Vm.Value, StringComparison.Ordinal)
        .Replace("{host}", plan.Host.Value, StringComparison.Ordinal)
        .Replace("{epoch}", $"{plan.Epoch.Number}", StringComparison.Ordinal)
        .Replace("{run}", plan.Directory, StringComparison.Ordinal);
}

/// <summary>The names and paths for one start. <see cref="Directory"/> is the VM's runtime directory, <c>{run}</c>.</summary>
internal sealed record QemuStartPlan(VmName Vm, Epoch Epoch, MemberName Host, string Directory)
{
    internal string QmpSocket => Path.Combine(Directory, "qmp.sock");
    internal string PidFile => Path.Combine(Directory, "pid");
    internal string Log => Path.Combine(Directory, "qemu.log");
}
