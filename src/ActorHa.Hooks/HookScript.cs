using System.Text;

namespace ActorHa.Hooks;

/// <summary>The host's settings that are written into a hook script.</summary>
/// <param name="Driver">The hypervisor that calls the hook: <c>libvirt</c> or <c>proxmox</c>.</param>
/// <param name="List">Folder with the list of managed VMs (<see cref="ManagedVmList"/>); empty: it lets every start pass.</param>
/// <param name="Permits">Folder with the agent's permits to start.</param>
/// <param name="Socket">Where the agent listens.</param>
/// <param name="Actorha">The command line that starts <c>actorha</c>.</param>
public sealed record HookSettings(string Driver, string List, string Permits, string Socket, IReadOnlyList<string> Actorha)
{
    /// <summary>The folder that records the VMs' previous hookscripts; empty if there is none.</summary>
    public string Earlier { get; init; } = "";

    /// <summary>The program <c>actorha</c> that is installed beside this process's own.</summary>
    public static IReadOnlyList<string> InstalledCommand()
    {
        var command = Path.Combine(AppContext.BaseDirectory, "actorha");
        var process = Environment.ProcessPath ?? command;
        return Path.GetFileNameWithoutExtension(process) == "dotnet" ? [process, $"{command}.dll"] : [command];
    }
}

/// <summary>
/// The hook itself: a shell script of two parts. The first holds this host's settings, the second is the same on every host. It asks the
/// agent only about a managed VM that somebody else starts. Otherwise it needs no runtime, and answers within milliseconds.
/// </summary>
public static class HookScript
{
    /// <summary>The variable in which the agent says why it starts a guest. Proxmox VE's hook prints that into the task log.</summary>
    public const string ReasonVariable = "ACTORHA_REASON";

    /// <summary>The beginning of that line in the task log.</summary>
    public const string ReasonPrefix = "Started by ActorHa: ";

    private const string Ours = "# ActorHa's hook";
    private const string List = "list='";
    private static readonly string Body = ReadBody();

    /// <summary>Generates the script.</summary>
    /// <param name="settings">The host's settings.</param>
    /// <param name="root">A prefix for system paths, which is empty except in tests.</param>
    public static string Text(HookSettings settings, string root = "")
    {
        var text = new StringBuilder();
        text.Append($"""
            #!/bin/sh
            {Ours}: asked before a VM's process exists. A VM that ActorHa manages starts only if its journal has granted that.
            # "actorha hook on" writes it and "actorha hook off" takes it away: what is changed here by hand is lost.

            """);
        Set("driver", settings.Driver);
        Set("list", settings.List);
        Set("permits", settings.Permits);
        Set("earlier", settings.Earlier);
        Set("socket", settings.Socket);
        Set("libvirt_etc", $"{root}/etc/libvirt");
        Set("libvirt_run", $"{root}/run/libvirt");
        Set("libvirt_lib", $"{root}/var/lib/libvirt");
        Set("uptime", $"{root}/proc/uptime");
        // In seconds. After a boot, spanning tree may block a switch port for 50 s, during which the agent cannot update the list.
        Set("patience", "90");
        // The command is started through env, because AppArmor lets libvirtd execute system programs, but no runtime installed elsewhere.
        text.Append($"actorha() {{ env {string.Join(' ', settings.Actorha.Select(Quoted))} \"$@\"; }}\n");
        // This line is outside the body, so that a hook without it still counts as current.
        if (settings.Driver == "proxmox")
            text.Append($"[ \"$2\" != pre-start ] || [ -z \"${ReasonVariable}\" ] || printf '{ReasonPrefix}%s\\n' \"${ReasonVariable}\"\n");
        return text.Append(Body).ToString();

        void Set(string name, string value) => text.Append($"{name}={Quoted(value)}\n");
    }

    /// <summary>Whether a file's text is a hook of ours, of any version.</summary>
    public static bool IsOurs(string text) => text.Contains($"\n{Ours}", StringComparison.Ordinal);

    /// <summary>Whether a script is the one that this version generates.</summary>
    public static bool IsCurrentVersion(string text) => text.EndsWith(Body, StringComparison.Ordinal);

    /// <summary>The folder with the list that a hook of ours reads; null where it reads none, and lets every start pass.</summary>
    public static string? ListOf(string? text)
    {
        var value = LineOfList(text ?? "")?[List.Length..].TrimEnd('\'').Replace("'\\''", "'");
        return string.IsNullOrEmpty(value) ? null : value;
    }

    /// <summary>Returns the script with its list removed, so that it allows every start.</summary>
    public static string Disabled(string text) => LineOfList(text) is { } line ? text.Replace($"\n{line}\n", $"\n{List}'\n") : text;

    private static string? LineOfList(string text) => text.Split('\n').FirstOrDefault(l => l.StartsWith(List, StringComparison.Ordinal));

    /// <summary>A text as one word of the shell.</summary>
    internal static string Quoted(string text) => $"'{text.Replace("'", "'\\''")}'";

    private static string ReadBody()
    {
        using var stream = typeof(HookScript).Assembly.GetManifestResourceStream("hook.sh")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
