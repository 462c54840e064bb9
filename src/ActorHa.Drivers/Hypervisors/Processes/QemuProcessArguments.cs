using System.Text;
using System.Text.Json;
using ActorHa.Core;

namespace ActorHa.Drivers.Hypervisors.Processes;

/// <summary>
/// Parses the arguments of any QEMU process. For ActorHa's own processes they contain the VM, the epoch and the QMP socket, so a restarted
/// agent can adopt them without relying on a file.
/// </summary>
internal static class QemuProcessArguments
{
    /// <summary>The prefix of the <c>-fw_cfg</c> value that carries a process's epoch.</summary>
    internal const string EpochMark = "name=opt/actorha/epoch,string=";

    /// <summary>The prefix of the process name of each VM that ActorHa executes itself. The VM's name follows.</summary>
    internal const string NameMark = "ah-";

    /// <summary>
    /// Parses a process's arguments; null if it is no VM. ActorHa's processes are recognised by their epoch, whatever the program, so
    /// systemd-run counts before it executes QEMU. Others need QEMU's program name and a <c>-name</c>. A QEMU without a name, such as
    /// libvirt's capability probe, is no VM.
    /// </summary>
    internal static VmProcess? Read(int pid, IReadOnlyList<string> arguments)
    {
        if (arguments.Count < 3) return null;
        string? name = null, qmp = null;
        Epoch? epoch = null;
        for (var i = 1; i + 1 < arguments.Count; i++)
        {
            var value = arguments[i + 1];
            switch (arguments[i])
            {
                case "-name":
                    name ??= Options(value).Select(o => o.Key is "guest" or "" ? o.Value : null).FirstOrDefault(n => n is not null);
                    break;
                case "-qmp" when value.StartsWith("unix:", StringComparison.Ordinal): qmp ??= Options(value[5..]).First().Value; break;
                case "-fw_cfg" when value.StartsWith(EpochMark, StringComparison.Ordinal)
                    && long.TryParse(value.AsSpan(EpochMark.Length), out var n):
                    epoch ??= new Epoch(n);
                    break;
            }
        }

        if (name is null || (epoch is null && !IsQemu(arguments[0]))) return null;
        return new VmProcess(new VmName(name), epoch, pid, epoch is null ? null : qmp, Images(arguments))
        {
            CameByMigration = arguments.Contains("-incoming"),
            GuestAgentSocket = GuestAgentSocket(arguments),
        };
    }

    private static string? GuestAgentSocket(IReadOnlyList<string> arguments)
    {
        static string? ValueOf(string list, string key) => Options(list).FirstOrDefault(o => o.Key == key).Value;
        var port = arguments.FirstOrDefault(a => a.Contains("name=org.qemu.guest_agent.0", StringComparison.Ordinal));
        if (port is null || ValueOf(port, "chardev") is not { } id) return null;
        var socket = arguments.FirstOrDefault(a => a.StartsWith("socket,", StringComparison.Ordinal) && ValueOf(a, "id") == id);
        return socket is null ? null : ValueOf(socket, "path");
    }

    /// <summary>The values of an option, each time that it is given.</summary>
    internal static IEnumerable<string> ValuesOf(IReadOnlyList<string> arguments, string option)
    {
        for (var i = 1; i + 1 < arguments.Count; i++)
            if (arguments[i] == option) yield return arguments[i + 1];
    }

    /// <summary>Whether a program, or a process by its name, is QEMU.</summary>
    internal static bool IsQemu(string program)
    {
        var file = Path.GetFileName(program);
        return file.StartsWith("qemu-system-", StringComparison.Ordinal) || file is "qemu-kvm" or "kvm";
    }

    /// <summary>Files named as images: <c>file=</c>, <c>filename=</c> in option lists, and the same in JSON arguments.</summary>
    internal static List<string> Images(IReadOnlyList<string> arguments)
    {
        var found = new List<string>();
        for (var i = 1; i < arguments.Count; i++)
        {
            var a = arguments[i];
            if (a.StartsWith('{'))
                found.AddRange(InJson(a));
            else if (a.Contains('=', StringComparison.Ordinal))
                found.AddRange(Options(a).Where(o => o.Key is "file" or "filename" or "file.filename").Select(o => o.Value));
            else if (arguments[i - 1] is "-hda" or "-hdb" or "-hdc" or "-hdd" or "-pflash" or "-sd" or "-fda" or "-fdb")
                found.Add(a);
        }

        return [.. found.Where(f => f.StartsWith('/')).Distinct()];
    }

    private static List<string> InJson(string text)
    {
        var found = new List<string>();
        try
        {
            using var json = JsonDocument.Parse(text);
            Visit(json.RootElement);
        }
        catch (JsonException)
        {
            // Not JSON after all; QEMU will say so itself.
        }

        return found;

        void Visit(JsonElement e)
        {
            if (e.ValueKind != JsonValueKind.Object) return;
            foreach (var p in e.EnumerateObject())
            {
                if (p.Name is "filename" && p.Value.ValueKind == JsonValueKind.String) found.Add(p.Value.GetString()!);
                else Visit(p.Value);
            }
        }
    }

    /// <summary>QEMU's option lists: <c>key=value,key=value</c>, a first bare value without key, commas doubled inside values.</summary>
    internal static IEnumerable<(string Key, string Value)> Options(string list)
    {
        var part = new StringBuilder();
        for (var i = 0; i <= list.Length; i++)
        {
            if (i < list.Length && (list[i] != ',' || (i + 1 < list.Length && list[i + 1] == ',')))
            {
                if (list[i] == ',') i++;
                part.Append(list[i]);
                continue;
            }

            var text = part.ToString();
            part.Clear();
            var at = text.IndexOf('=', StringComparison.Ordinal);
            yield return at < 0 ? ("", text) : (text[..at], text[(at + 1)..]);
        }
    }
}
