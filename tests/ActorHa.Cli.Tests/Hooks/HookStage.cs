using System.Diagnostics;
using ActorHa.Hooks;

namespace ActorHa.Cli.Tests.Hooks;

/// <summary>A host's file system, made up, with a hook on it and somebody who asks it.</summary>
internal sealed class HookStage : IDisposable
{
    /// <summary>All that a hook finds of the machine's own programs: none of them reaches its hypervisor.</summary>
    private static readonly string[] Tools =
    [
        "awk", "busybox", "cat", "dash", "date", "env", "find", "grep", "mkdir", "mv", "readlink", "rm", "rmdir", "sed", "sh", "sleep",
        "touch", "tr",
    ];

    public HookStage()
    {
        Root = Directory.CreateTempSubdirectory("actorha's hook ").FullName;
        foreach (var folder in new[] { "bin", "etc", "state", "run" }) Directory.CreateDirectory(At(folder));
        AgentAnswers(1, "refused: it is on rainbowdash");
        foreach (var tool in Tools) Link(tool);
        foreach (var program in new[] { "virsh", "systemctl" }) Program(program, $"echo \"$@\" >> '{Quotable(At(program))}'");
    }

    public string Root { get; }

    public string List => At("state/hook");

    public string Permits => At("run/vms/.permits");

    /// <summary>How long a start that cannot be judged waits, in seconds.</summary>
    public int Patience { get; set; } = 90;

    public string At(string path) => Path.Combine(Root, path.TrimStart('/'));

    /// <summary>Has <c>actorha</c> note its arguments and its input, and end with this code and text.</summary>
    public void AgentAnswers(int code, string text = "") => Program("actorha", $"""
        echo "$ACTORHA_SOCKET" "$@" >> '{Quotable(At("actorha"))}'
        cat > '{Quotable(At("input"))}'
        echo '{text}'
        exit {code}
        """);

    /// <summary>What a program of the system was told, a line each time.</summary>
    public string Told(string program) => File.Exists(At(program)) ? File.ReadAllText(At(program)) : "";

    /// <summary>Waits until it was told this.</summary>
    public async Task ToldAsync(string program, string words)
    {
        for (var i = 0; i < 3000 && !Told(program).Contains(words, StringComparison.Ordinal); i++) await Task.Delay(10);
        Assert.Contains(words, Told(program), StringComparison.Ordinal);
    }

    public void Manage(params ManagedVm[] vms) => new ManagedVmList(List).Write(vms, _ => true);

    /// <summary>As the agent does before its own order.</summary>
    public void Permit(string driver, string id, string epoch) => Write($"run/vms/.permits/{driver}/{id}", epoch);

    public void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(path))!);
        File.WriteAllText(At(path), text);
    }

    public void Program(string name, string text)
    {
        Write($"bin/{name}", $"#!/bin/sh\n{text}\n");
        const UnixFileMode mine = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(At($"bin/{name}"), mine);
    }

    private void Link(string tool)
    {
        var folders = Environment.GetEnvironmentVariable("PATH")!.Split(Path.PathSeparator);
        var there = folders.Select(f => Path.Combine(f, tool)).FirstOrDefault(File.Exists);
        if (there is not null) File.CreateSymbolicLink(At($"bin/{tool}"), there);
    }

    /// <summary>Asks as libvirt does: the domain's XML on standard input.</summary>
    public Task<(int Code, string Said)> LibvirtAsync(
        string shell, string name, string phase = "prepare", string epoch = "", string uuid = "", string device = "")
    {
        var xml = $"""
            <domain type='kvm'>
              <name>{name}</name>
              <uuid>{(uuid.Length == 0 ? Mail.OtherUuid : uuid)}</uuid>
              <metadata>
                <uuid>{Mail.Uuid}</uuid>
              </metadata>
              <sysinfo type='fwcfg'>
                <entry name='opt/{(epoch.Length == 0 ? "other" : "actorha/epoch")}'>{epoch}</entry>
              </sysinfo>
              <devices>
                <disk type='block' device='disk'>
                  <source dev='{device}'/>
                </disk>
              </devices>
            </domain>

            """;
        return AskAsync(shell, "libvirt", [name, phase, "begin", "-"], xml);
    }

    /// <summary>Asks as Proxmox VE does: by the environment.</summary>
    public Task<(int Code, string Said)> ProxmoxAsync(
        string shell, string vm, string phase = "pre-start", params (string, string)[] environment) =>
        AskAsync(shell, "proxmox", [vm, phase], "", environment);

    /// <summary>As Proxmox VE does of its own accord: below a task that says so.</summary>
    public Task<(int Code, string Said)> ProxmoxItselfAsync(string shell, string vm, string name, string phase = "pre-start")
    {
        string[] task = [.. Interpreter(shell), "-c", "\"$@\"; exit $?", $"task UPID:applejack:0001:0002:0003:{name}::root@pam:"];
        return RunAsync([.. task, .. Interpreter(shell), Script("proxmox"), vm, phase], "", []);
    }

    private Task<(int Code, string Said)> AskAsync(
        string shell, string driver, IEnumerable<string> words, string input, params (string, string)[] environment) =>
        RunAsync([.. Interpreter(shell), Script(driver), .. words], input, environment);

    private static string[] Interpreter(string shell) => shell == "busybox" ? ["busybox", "sh"] : [shell];

    private string Script(string driver)
    {
        var settings = new HookSettings(driver, List, Permits, "/run/a.sock", [At("bin/actorha")])
        {
            Earlier = At("etc/pve/actorha/hookscripts"),
        };
        var text = HookScript.Text(settings, Root).Replace("patience='90'", $"patience='{Patience}'");
        Write("hook", text);
        return At("hook");
    }

    private async Task<(int Code, string Said)> RunAsync(string[] command, string input, (string, string)[] environment)
    {
        var how = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        how.Environment["PATH"] = At("bin");
        foreach (var (name, value) in environment) how.Environment[name] = value;
        using var process = Process.Start(how)!;
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It had no need to hear all of it.
        }

        var said = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output + await said);
    }

    public void Dispose()
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                Directory.Delete(Root, true);
                return;
            }
            catch (IOException) when (tries < 100)
            {
                // A start that was put off is still writing there.
                Thread.Sleep(20);
            }
        }
    }

    private static string Quotable(string path) => path.Replace("'", "'\\''");
}

/// <summary>The VM of these tests.</summary>
internal static class Mail
{
    public const string Uuid = "5ab0c2e4-1111-4222-8333-444455556666";

    /// <summary>Of a domain that is not this one.</summary>
    public const string OtherUuid = "0b1d4c7e-0000-4000-8000-000000000009";

    public static ManagedVm[] Libvirt(string owner = "applejack") =>
        [new("libvirt", "mail", "mail", owner, "applejack"), new("libvirt", Uuid, "mail", owner, "applejack")];

    public static ManagedVm Proxmox(string owner = "applejack") => new("proxmox", "101", "mail", owner, "applejack");
}
