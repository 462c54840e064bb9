using System.CommandLine;
using System.Text;
using ActorHa.Hocon;
using ActorHa.Import;

namespace ActorHa.Cli.Commands;

/// <summary>The options that all import commands share.</summary>
/// <param name="Output">File for the configuration; null = standard output.</param>
/// <param name="Secrets">Folder for passwords; null = they are left out.</param>
/// <param name="ClusterConf">A cluster.conf that knows the hosts; null = there is none.</param>
/// <param name="VmsOnly">Print only the VMs, for an existing cluster.</param>
internal sealed record ImportOptions(string? Output, string? Secrets, string? ClusterConf = null, bool VmsOnly = false);

/// <summary>
/// <c>actorha import</c> converts the configuration of another program. It prints the result on standard output, and a report on standard
/// error.
/// </summary>
internal static class ImportCommands
{
    public static Command Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var group = new Command("import", "Generate a configuration from an existing setup (needs no agent)");
        var file = FileArguments.One("A cluster.conf");
        const string cman = "Import hosts, fencing and VMs from cman and rgmanager (Red Hat Cluster, Proxmox VE 2 and 3)";
        Source("cluster-conf", cman, file, false,
            (call, parsed, options) => ClusterConf(call, FileArguments.PathOf(parsed.GetRequiredValue(file)), options));
        var domains = FileArguments.Several("Output of virsh dumpxml --inactive (- for standard input), or /etc/libvirt/qemu");
        Source("libvirt", "Import libvirt domains", domains, true,
            (call, parsed, options) => Libvirt(call, [.. parsed.GetRequiredValue(domains).Select(FileArguments.PathOf)], options));
        var configs = FileArguments.Several("/etc/pve or a copy, or files such as 101.conf, storage.cfg, corosync.conf");
        Source("proxmox", "Import Proxmox VE VMs and containers", configs, true,
            (call, parsed, options) => Proxmox(call, parsed.GetRequiredValue(configs), options));
        return group;

        void Source(
            string name, string description, Argument sources, bool hasVms, Func<CommandContext, ParseResult, ImportOptions, int> import)
        {
            var output = FileArguments.Option("--output", "FILE", "Write to this new file instead of standard output");
            var secrets = FileArguments.Option(
                "--secrets", "DIR", "Directory for password files; without it, passwords are left out");
            var clusterConf = FileArguments.Option("--cluster-conf", "FILE", "Read the hosts from this cluster.conf");
            var vmsOnly = new Option<bool>("--vms-only") { Description = "Import only the VMs, for an existing cluster" };
            var command = new Command(name, description) { output, secrets };
            command.Arguments.Add(sources);
            if (hasVms)
            {
                command.Options.Add(clusterConf);
                command.Options.Add(vmsOnly);
            }
            act(command, (call, parsed) => Task.FromResult(import(call, parsed, new(
                parsed.GetValue(output),
                parsed.GetValue(secrets),
                hasVms ? parsed.GetValue(clusterConf) : null,
                hasVms && parsed.GetValue(vmsOnly)))));
            group.Subcommands.Add(command);
        }
    }

    /// <summary>Imports a cluster.conf of cman and rgmanager.</summary>
    public static int ClusterConf(CommandContext call, string path, ImportOptions options) =>
        Import(call, options with { ClusterConf = path }, "a cluster.conf", (_, _, _, _) => { });

    public static int Libvirt(CommandContext call, IReadOnlyList<string> paths, ImportOptions options) =>
        Import(call, options, "libvirt", (reader, report, secrets, draft) =>
            ReadDomains(paths, reader, report, new LibvirtImport(report, secrets, draft)));

    public static int Proxmox(CommandContext call, IReadOnlyList<string> paths, ImportOptions options)
    {
        options = options with { ClusterConf = options.ClusterConf ?? ProxmoxFiles.ClusterConf(paths) };
        return Import(call, options, "Proxmox VE", (reader, report, _, draft) =>
            new ProxmoxImport(reader, report, draft) { IsForExistingCluster = options.VmsOnly }.Read(new ProxmoxFiles(paths)));
    }

    private static void ReadDomains(IReadOnlyList<string> paths, ImportFileReader reader, ImportReport report, LibvirtImport import)
    {
        var files = paths.SelectMany(LibvirtFolder.Definitions).Select(reader.Read).ToList();
        if (files.Count == 0)
            throw ImportError.Of(paths[0], "a folder without definitions", "files named NAME.xml, as in /etc/libvirt/qemu");
        EachOf(files, import.Read);
        if (files.Find(f => !LibvirtFolder.Has(f)) is not { } dumped) return;
        report.Unsafe(
            dumped.Start,
            "a dump does not show a saved memory state, which would be lost: check with virsh list --all --with-managed-save");
    }

    private static int Import(CommandContext call, ImportOptions options, string source, Action<ImportFileReader, ImportReport,
        ImportedSecretFiles, ClusterDraft> read)
    {
        var error = call.Terminal.Error;
        var (reader, report, secrets) = (new ImportFileReader(), new ImportReport(), new ImportedSecretFiles(options.Secrets));
        try
        {
            var draft =
                options.ClusterConf is { } path ? new ClusterConfImport(report, secrets).Read(reader.Read(path)) : new ClusterDraft();
            read(reader, report, secrets, draft);
            foreach (var host in draft.Hosts.Where(h => h.Address is null && !options.VmsOnly))
                report.LeftOut(
                    host.At,
                    $"the address of {host.Name}: not found in the input, so the members section has {ClusterDraftPrinter.FillIn} there");
            var printer = new ClusterDraftPrinter(source);
            var text = printer.Print(draft, options.VmsOnly);
            // All is read before anything is written: a refused import leaves nothing behind.
            if (Path.Exists(options.Output))
                throw ImportError.Of(options.Output, "an existing file", "a new one", "it may contain manual changes");
            secrets.Write();
            Write(call, options.Output, text);
            foreach (var line in report.Lines()) error.WriteLine(line);
            error.WriteLine($"actorha: {report.Summary()}; to be filled in ({ClusterDraftPrinter.FillIn}): {printer.Gaps}");
            return ExitCodes.Ok;
        }
        catch (HoconException e)
        {
            foreach (var wrong in e.Errors) error.WriteLine(Terminal.Plain(wrong.ToString()));
            error.WriteLine("actorha: nothing was imported");
            return ExitCodes.Bad;
        }
        catch (Exception e) when (options is not { Output: null, Secrets: null } && e is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"actorha: the result cannot be written: {Terminal.Plain(e.Message)}");
            return ExitCodes.NoAnswer;
        }
    }

    /// <summary>Reads every file, and then throws the errors of all of them together.</summary>
    private static void EachOf(IReadOnlyList<ImportFile> files, Action<ImportFile> read)
    {
        var errors = new List<HoconError>();
        foreach (var file in files)
        {
            try
            {
                read(file);
            }
            catch (HoconException e)
            {
                errors.AddRange(e.Errors);
            }
        }
        if (errors.Count > 0) throw new HoconException(errors);
    }

    private static void Write(CommandContext call, string? output, string text)
    {
        if (output is null)
        {
            call.Terminal.Out.Write(call.Terminal.Page(text));
            return;
        }
        var how = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        using var file = new StreamWriter(output, new UTF8Encoding(false), how);
        file.Write(text);
    }
}
