using System.Diagnostics;
using System.Text.Json;
using ActorHa.Cli.Tests.Pages;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Procedures;

/// <summary>The manual's update command, with the real APT and dpkg in a folder of their own.</summary>
public sealed class UpdateCommandLineTests
{
    /// <summary>Some container images set force-confold, which an installed Debian does not.</summary>
    private const string Script = """
        t=$(mktemp -d); trap 'rm -rf "$t"' EXIT; cd "$t"
        mkdir -p repo p/{DEBIAN,etc} root/etc/apt/{apt.conf,preferences}.d root/var/{lib/{dpkg,apt/lists},cache/apt/archives,log/apt}
        touch root/var/lib/dpkg/status
        echo /etc/sample.conf >p/DEBIAN/conffiles
        for version in 1 2; do
          printf 'Package: sample\nVersion: %s\nArchitecture: all\nMaintainer: nobody\nDescription: sample\n' $version >p/DEBIAN/control
          echo "default = $version" >p/etc/sample.conf
          dpkg-deb -b p repo/$version.deb
        done
        cp p/DEBIAN/control repo/Packages
        printf 'Filename: ./2.deb\nSize: %s\nSHA256: %.64s\n' "$(stat -c%s repo/2.deb)" "$(sha256sum <repo/2.deb)" >>repo/Packages
        echo "deb [trusted=yes] file:$t/repo ./" >root/etc/apt/sources.list
        cat >apt.conf <<END
        Dir "$t/root"; Dir::State::status "$t/root/var/lib/dpkg/status"; APT::Sandbox::User root;
        DPkg::Options { "--refuse-confold,confdef"; "--root=$t/root"; "--log=$t/log"; };
        END
        dpkg --root="$t/root" --log=log -i repo/1.deb
        echo edited >>root/etc/sample.conf
        APT_CONFIG=$t/apt.conf DEBIAN_FRONTEND=noninteractive "$@" </dev/null 2>&1
        grep edited root/etc/sample.conf
        grep 'default = 2' root/etc/sample.conf.dpkg-dist
        """;

    [NeedsFact("bash apt-get dpkg-deb", root: true), Trait("Needs", "root")]
    public async Task It_upgrades_a_package_and_keeps_its_edited_configuration_file()
    {
        var page = Page.All.Single(page => page.Path == "docs/operate.md").Text;
        var command = JsonSerializer.Deserialize<string[]>(page.Split("member.update-command = ")[1].Split('\n')[0])!;
        using var run = Process.Start(new ProcessStartInfo("bash", ["-ec", Script, "bash", .. command]) { RedirectStandardOutput = true })!;
        var output = await run.StandardOutput.ReadToEndAsync();
        await run.WaitForExitAsync();
        Assert.True(run.ExitCode == 0, output);
    }
}
