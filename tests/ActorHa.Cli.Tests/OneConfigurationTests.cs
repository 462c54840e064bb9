using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using ActorHa.Configuration;
using ActorHa.Ports.Api;
using ActorHa.Testing;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Cli.Tests;

/// <summary><c>config edit</c>, files that have missed a change, and <c>backup</c>, with an agent that keeps what is applied.</summary>
public sealed class OneConfigurationTests : IAsyncLifetime
{
    private const string First = """"
        # our site
        cluster {
          name = ppnrw
          hosts { applejack { memory = 2G, fencing = [] }, rainbowdash { memory = 1G, fencing = [] } }
          witnesses = [ witness ]
          policies.max-fences = 4
          vms.web { driver = libvirt, memory = 1G, definition = """<domain type='kvm'>
            <vcpu>1</vcpu>
            <memory unit='MiB'>64</memory>
          </domain>""" }
        }

        """";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("actorha-");
    private readonly List<ConfigDto> applied = [];
    private FakeAgent agent = null!;

    public async Task InitializeAsync()
    {
        agent = await FakeAgent.StartAsync();
        agent.Answers["GET /status"] = Samples.Well;
        Apply(First);
        agent.Answers["POST /config/apply"] = (Func<HttpContext, Task>)(context =>
        {
            Apply(JsonSerializer.Deserialize<ApplyConfigCommand>(agent.Heard.Last().Body, ApiContract.Json)!.Text);
            return context.Response.WriteAsJsonAsync(new CommandResult(true, "applied", 9));
        });
        agent.Answers["GET /config/origin"] = (Func<HttpContext, Task>)(context =>
        {
            var query = context.Request.Query;
            var mark = new ConfigVersionHeader(long.Parse(query["number"]!, null), query["sha256"]!);
            var origin = applied.FindLast(c => mark.IsInStepWith(c.Number, c.Sha256, c.Text, query["place"]!));
            context.Response.StatusCode = origin is null ? 404 : 200;
            return context.Response.WriteAsJsonAsync(origin);
        });
    }

    public async Task DisposeAsync()
    {
        await agent.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task One_file_is_edited_and_applied_again_and_again()
    {
        var file = await ShowAsync("mine");
        for (var fences = 4; fences < 8; fences++) Assert.Equal(ExitCodes.Ok, (await ChangeAsync(file, fences)).Code);
        Assert.Equal(5, applied.Count);
    }

    [Fact]
    public async Task A_file_that_would_undo_a_change_from_elsewhere_is_refused_with_the_list()
    {
        var file = await ShowAsync("mine");
        await ChangeAsync(file, 4);
        Apply(ConfigEdits.AddVms(applied[^1].Text, "wiki { driver = proxmox, definition = 105 }"));
        var (code, _, error) = await ChangeAsync(file, 5);
        Assert.Equal((ExitCodes.Refused, true, false), (code, error.Contains("vms.wiki: removed"), error.Contains("max-fences")));
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "config", "apply", file, "--yes", "--overwrite")).Code);
        Assert.Equal(ExitCodes.Ok, (await ChangeAsync(file, 6)).Code);
    }

    [Fact]
    public async Task Two_copies_of_one_configuration_are_told_apart()
    {
        var (one, other) = (await ShowAsync("one"), await ShowAsync("other"));
        await ChangeAsync(one, 4);
        Assert.Equal(ExitCodes.Refused, (await Run.Plain(agent, "config", "apply", other, "--yes")).Code);
    }

    [Fact]
    public async Task A_file_that_has_the_change_too_or_has_no_mark_is_applied()
    {
        var file = await ShowAsync("mine");
        Apply(First + "cluster.policies.starts-at-once = 2\n");
        await File.AppendAllTextAsync(file, "cluster.policies.starts-at-once = 2\n");
        Assert.Equal(ExitCodes.Ok, (await ChangeAsync(file, 4)).Code);
        await File.WriteAllTextAsync(file, First);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "config", "apply", file, "--yes")).Code);
        Assert.Equal(First, applied[^1].Text);
    }

    [Fact]
    public async Task A_file_from_another_journal_is_refused()
    {
        var file = await ShowAsync("mine");
        applied.Clear();
        Apply(First + "# rebuilt\n");
        Assert.Equal(ExitCodes.Refused, (await ChangeAsync(file, 4)).Code);
    }

    [NeedsFact("sed")]
    public async Task An_edit_keeps_the_comments_and_shows_the_changed_lines_of_a_domain()
    {
        var (code, text, _) = await EditAsync("sed -i 's/<vcpu>1/<vcpu>2/'");
        Assert.Equal(ExitCodes.Ok, code);
        Assert.Contains("vms.web.definition: - <vcpu>1</vcpu>\n  vms.web.definition: + <vcpu>2</vcpu>\naccepted", text);
        Assert.Equal(First.Replace("<vcpu>1", "<vcpu>2"), ConfigVersionHeader.Without(applied[^1].Text));
    }

    [NeedsFact("sed")]
    public async Task An_edit_of_a_comment_is_applied_and_one_that_changes_nothing_is_not()
    {
        await EditAsync("true");
        Assert.Equal(ExitCodes.Bad, (await EditAsync("false")).Code);
        Assert.Single(applied);
        await EditAsync("sed -i 's/our site/the office/'");
        Assert.Contains("# the office", applied[^1].Text);
    }

    [NeedsFact("sed")]
    public async Task An_edit_that_is_not_valid_is_kept_in_a_file()
    {
        var (code, _, error) = await EditAsync("sed -i 's/max-fences/max-fence/'");
        var kept = System.Text.RegularExpressions.Regex.Match(error, "kept in (.*);").Groups[1].Value;
        Assert.Equal((ExitCodes.Bad, 1, true), (code, applied.Count, (await File.ReadAllTextAsync(kept)).Contains("max-fence =")));
        Directory.Delete(Path.GetDirectoryName(kept)!, recursive: true);
    }

    [Fact]
    public async Task A_backup_is_private_and_has_the_disks_that_the_vms_have_now()
    {
        agent.Answers["GET /config/effective"] = applied[0] with { Text = First + "# with overlays\n" };
        var file = Path.Combine(folder.FullName, "backup.tar.gz");
        await File.WriteAllTextAsync(file, "an older one");
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "backup", file)).Code);
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        await using (var archive = new GZipStream(File.OpenRead(file), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, folder.FullName, overwriteFiles: false);
        Assert.Equal(First + "# with overlays\n", await File.ReadAllTextAsync(Path.Combine(folder.FullName, "actorha", "cluster.conf")));
    }

    [Fact]
    public async Task A_backup_is_written_through_a_link()
    {
        agent.Answers["GET /config/effective"] = applied[0];
        var (link, target) = (Path.Combine(folder.FullName, "latest"), Path.Combine(folder.FullName, "backup.tar.gz"));
        File.CreateSymbolicLink(link, target);
        Assert.Equal(ExitCodes.Ok, (await Run.Plain(agent, "backup", link)).Code);
        Assert.Equal(target, new FileInfo(link).LinkTarget);
        Assert.NotEmpty(await File.ReadAllBytesAsync(target));
    }

    private void Apply(string text)
    {
        applied.Add(new(applied.Count + 1, ConfigVersionHeader.For(0, text).Sha256, text));
        agent.Answers["GET /config"] = applied[^1];
    }

    private async Task<string> ShowAsync(string name)
    {
        var file = Path.Combine(folder.FullName, name);
        await File.WriteAllTextAsync(file, (await Run.Plain(agent, "config", "show")).Out);
        return file;
    }

    private async Task<(int Code, string Out, string Error)> ChangeAsync(string file, int fences)
    {
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace($"fences = {fences}", $"fences = {fences + 1}"));
        return await Run.Plain(agent, "config", "apply", file, "--yes");
    }

    private Task<(int Code, string Out, string Error)> EditAsync(string editor) =>
        new Run { Variables = new() { ["EDITOR"] = editor, ["USER"] = "root" } }.Of(["config", "edit", "--yes", "--socket", agent.Socket]);
}
