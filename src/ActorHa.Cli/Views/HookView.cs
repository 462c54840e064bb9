using ActorHa.Ports.Api;
using Spectre.Console;

namespace ActorHa.Cli.Views;

/// <summary>A line for each hypervisor of each host.</summary>
internal static class HookView
{
    public static void Print(Terminal terminal, IEnumerable<MemberWordDto> hosts)
    {
        var table = StatusView.NewTable("HOST", "HYPERVISOR", "ACTIVE", "VMS", "LIST", "REASON");
        foreach (var host in hosts)
            foreach (var row in Rows(host)) table.AddRow([StatusView.Cell(host.Name), .. row]);
        terminal.Canvas().Write(table);
    }

    private static IEnumerable<Text[]> Rows(MemberWordDto host)
    {
        var none = StatusView.Cell("-");
        if (host.Word?.Hooks is not { } hooks)
        {
            var why = host.Word is null ? $"no response: {host.WhyNot}" : $"version {host.Word.Version} does not support hooks";
            return [[none, none, none, none, StatusView.Wrapping(why)]];
        }

        if (hooks.Hypervisors.Count == 0) return [[none, none, none, List(hooks), StatusView.Wrapping("no libvirt, no Proxmox VE")]];
        return hooks.Hypervisors.Select(h => new[]
        {
            StatusView.Cell(h.Driver), Asks(h), StatusView.Cell($"{h.Vms}"), List(hooks), StatusView.Wrapping(Why(h, hooks)),
        });
    }

    private static Text Asks(HookDto one) => one.On
        ? StatusView.Cell("yes", StatusView.Good)
        : StatusView.Cell("NO", one.Vms > 0 ? StatusView.Bad : Style.Plain);

    private static Text List(HooksDto hooks) =>
        hooks.Stale is null ? StatusView.Cell("fresh") : StatusView.Cell("OLD", StatusView.Bad);

    private static string Why(HookDto one, HooksDto hooks)
    {
        var asks = one.On ? "" : $"{one.Detail}: actorha hook on";
        return string.Join("; ", new[] { asks, hooks.Stale ?? "" }.Where(t => t.Length > 0));
    }
}
