using System.Diagnostics;

namespace ActorHa.Site.Tests;

/// <summary>What the role makes of an inventory as people write it. Ansible runs on this machine only, and contacts no member.</summary>
[Trait("Length", "Long")]
[Trait("Part", "witness")]
public sealed class AnsibleInventoryTests : IDisposable
{
    private const string Program = "ansible-playbook";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorha-ansible-").FullName;

    private static string Example => $"{ReleasedVersion.Repository}/ops/ansible";

    private static string Role => $"{Example}/roles/actorha";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [SiteFact(Program)]
    public async Task A_fingerprint_after_a_comma_reaches_init()
    {
        var plug = $"192.0.2.21,{string.Join(':', Enumerable.Repeat("AB", 32))}";
        Assert.Contains($"--plug pve1={plug}", await InitCommandAsync("192.0.2.21", plug));
    }

    [SiteFact(Program)]
    public async Task A_device_in_capitals_gets_its_watchdog() =>
        Assert.Contains("--watchdog yes", await InitCommandAsync("fence: ipmi", "fence: Redfish"));

    [SiteTheory(Program)]
    [InlineData("01234567")]
    [InlineData("#Pass1")]
    public async Task A_password_that_yaml_has_changed_is_refused_before_anything_is_installed(string password)
    {
        const string User = "actorha_fence_user: fencer";
        var (code, text) = await PlayAsync($"{Example}/site.yml", User, $"{User}\n    actorha_fence_password: {password}");
        Assert.NotEqual(0, code);
        Assert.Contains("Put it in single quotes", text);
        Assert.DoesNotContain("Copy the package", text);
    }

    private async Task<string> InitCommandAsync(string example, string changed)
    {
        await File.WriteAllTextAsync($"{_folder}/show.yml", $$$"""
            - hosts: actorha_hosts[0]
              gather_facts: false
              vars_files: [{{{Role}}}/defaults/main.yml, {{{Role}}}/vars/main.yml]
              tasks:
                - ansible.builtin.debug:
                    msg: "{{ lookup('ansible.builtin.template', '{{{Role}}}/templates/init.j2') }}"
            """);
        var (code, text) = await PlayAsync($"{_folder}/show.yml", example, changed);
        Assert.True(code == 0, text);
        return text;
    }

    /// <summary>Runs a playbook in check mode, with one change to the example's inventory.</summary>
    private async Task<(int Code, string Text)> PlayAsync(string playbook, string example, string changed)
    {
        var inventory = await File.ReadAllTextAsync($"{Example}/inventory.yml");
        Assert.Contains(example, inventory);
        await File.WriteAllTextAsync($"{_folder}/inventory.yml", inventory.Replace(example, changed));
        var script = $"""
            export HOME={_folder} LC_ALL=C.UTF-8 ANSIBLE_REMOTE_TMP={_folder} ANSIBLE_GATHERING=explicit
            {Program} --check -i {_folder}/inventory.yml -e ansible_connection=local {playbook} </dev/null 2>&1
            """;
        using var process = Process.Start(new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true })!;
        var text = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, text);
    }
}
