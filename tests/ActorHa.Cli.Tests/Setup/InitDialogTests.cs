using System.Net;
using ActorHa.Cli.Setup;
using ActorHa.Hooks;
using ActorHa.Ports.Api;
using ActorHa.Setup;
using ActorHa.Testing;

namespace ActorHa.Cli.Tests.Setup;

public sealed class InitDialogTests : IDisposable
{
    private const string Members = "RainbowDash\npi.example.org\n", Password = TestMachine.Password;
    private const string Ipmi = $"{Members}ipmi\nfencer\n192.0.2.21 192.0.2.22\nno\nnone\n";
    private const string Print = "abababababababababababababababababababababababababababababababab";

    private readonly TestMachine _machine = new();
    private readonly StringWriter _said = new();
    private readonly List<string> _run = [];
    private LocalNetwork _network = TestMachine.Network("applejack") with { Own = [(IPAddress.Parse("192.0.2.11"), 24)] };

    public void Dispose()
    {
        _machine.Dispose();
        _said.Dispose();
    }

    /// <summary>The second host's join asks once for its guests, and protect once for confirmation.</summary>
    [Theory]
    [InlineData($"{Members}Modular-Server\nchassis\n\n1 2\nnone\n")]
    [InlineData(Ipmi)]
    [InlineData($"{Members}redfish\nfencer\n192.0.2.21,{Print} 192.0.2.22,{Print}\n\nnone\n")]
    [InlineData($"{Members}shelly\n192.0.2.31,a8032ab12345 192.0.2.32,a8032ab12346\nnone\n")]
    public async Task The_whole_set_up_takes_at_most_ten_answers_and_one_for_notifications(string typed)
    {
        const int ofGuestsAndProtect = 2;
        _machine.With("/sys/power/state", "freeze mem\n");
        var input = new CountingReader($"{typed}{Password}\ny\n");
        var choices = (await RunAsync(input, triesDevices: false))!;
        var self = TestMachine.Member("rainbowdash", 12);
        var setup = new MemberSetup("office", self, false, [], Certificates.NewAuthority("office", _machine.Now), "", choices.Passwords);
        _machine.Files.Install(setup with { DisablesSleep = choices.DisablesSleep }, new("", ""));
        RemainingSetupSteps.DisableSleep(Terminal(input), mayAsk: true);

        Assert.InRange(input.Lines + ofGuestsAndProtect, 1, 11);
        Assert.Equal(["systemctl mask sleep.target suspend.target hibernate.target hybrid-sleep.target"], _run);
        Assert.Equal([TestMachine.Member("applejack", 11), self, TestMachine.Member("pi", 13)], choices.Plan.Members);
        Assert.All(choices.Passwords.Values, password => Assert.Equal(Password, password));
        Assert.True(choices.HasDashboard);
    }

    [Fact]
    public async Task The_recommended_site_has_bare_questions_and_a_plan_of_at_most_150_words()
    {
        WithRecommendedSite();
        await RunAsync(new StringReader($"192.0.2.13\n198.51.100.2\nipmi\nfencer\n192.0.2.21 192.0.2.22\n\n\n{Password}\ny\n"), false);
        var said = _said.ToString();
        var questions = said[..said.IndexOf("Cluster office", StringComparison.Ordinal)];
        var plan = said[questions.Length..said.IndexOf("Set it up in observe mode?", StringComparison.Ordinal)];

        Assert.DoesNotContain('\n', questions);
        Assert.Matches(@"The witness .*on a direct cable.*Fence device.*Use the watchdogs too \[yes\]: Let the hosts drop", questions);
        Assert.InRange(plan.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Length, 1, 150);
        string[] caveats = ["Link direct", "Sleep", "Notifications", "masked", "resets itself", "fence passwords", "observe mode"];
        Assert.All(caveats, caveat => Assert.Equal(2, plan.Split(caveat).Length));
    }

    [Theory]
    [InlineData("yes", true)]
    [InlineData("no", false)]
    public async Task The_plan_either_disables_sleep_or_says_that_this_host_cannot_be_fenced(string answer, bool disables)
    {
        _machine.With("/sys/power/state", "freeze mem disk\n");
        var terminal = Terminal(new StringReader($"{Ipmi}{Password}\ny\n"));
        await new InitDialog(terminal, new() { DisableSleep = answer }, new InitAnswers(terminal, asks: true) { Network = _network })
        {
            Obstacles = _ => [],
            TryDevices = (_, _, _) => Task.FromResult<IReadOnlyList<FindingDto>>([]),
        }.RunAsync();

        Assert.Equal(disables, _said.ToString().Contains("Sleep will be disabled"));
        Assert.Equal(!disables, _said.ToString().Contains("it can sleep, so it cannot be fenced"));
    }

    [Fact]
    public async Task The_rules_for_the_firewall_include_the_cable()
    {
        _machine.With("/etc/ufw/ufw.conf", "ENABLED=yes\n");
        _network = TestMachine.Network("applejack");
        await RunAsync(new StringReader($"{Members}198.51.100.2\nwatchdog\nnone\n\n"), triesDevices: false);
        Assert.Contains("ufw allow proto udp from 198.51.100.2 to any port 7411", _said.ToString());
    }

    [Fact]
    public async Task The_question_for_notifications_has_no_default_and_takes_only_what_can_work()
    {
        var typed = Ipmi.Replace("none\n", "\nlocal-mail\na\"@example.org\nann@example.org\nmail.example.org\nmail.example.org:25\n");
        var choices = await RunAsync(new StringReader($"{typed}{Password}\ny\n"), triesDevices: false);
        var mail = Assert.Single(choices!.Plan.Config.Notify).Value;
        Assert.Equal(("mail.example.org:25", "ann@example.org"), (mail.Options["server"], mail.List("to").Single()));
    }

    [Theory]
    [InlineData(true, "cluster.notify.root { by = local-mail }")]
    [InlineData(false, "")]
    public void A_script_gets_local_mail_only_on_Proxmox(bool isProxmox, string line)
    {
        _machine.With("/usr/sbin/sendmail", "");
        var answers = new InitAnswers(Terminal(TextReader.Null), asks: false);
        Assert.Equal(line, InitNotifyQuestion.Ask(_machine.Host, isProxmox, new(), answers).Trim());
    }

    [Fact]
    public async Task What_is_assumed_can_be_changed_and_the_earlier_answers_are_the_defaults()
    {
        var again = string.Join('\n', "", "", "", "", "First", "", "Office", "3G", "", "", "192.0.2.21 192.0.2.22", "", "no\n\nno\nno", "");
        var choices = (await RunAsync(new StringReader($"{Ipmi}{Password}\nc\n{again}\ny\n"), triesDevices: false))!;
        var config = choices.Plan.Config;
        Assert.Equal(("office", 3072, "first"), (config.Name, config.Hosts[new("first")].MemoryMb, choices.Self.Name));
        Assert.False(config.Policies.WitnessFences);
        Assert.Equal("192.0.2.22", config.Hosts[new("rainbowdash")].Fencing[0].Plugs[0].Plug);
        Assert.Equal((false, false, Password), (choices.HasDashboard, choices.DisablesSleep, choices.Passwords["ipmi-password"]));
    }

    [NeedsFact("sh unshare", root: true), Trait("Needs", "root")]
    public async Task A_password_that_the_device_refuses_is_asked_again()
    {
        _machine.WithIpmiTool();
        var choices = (await RunAsync(new StringReader($"{Ipmi}{Password} \n{Password}\ny\n")))!;
        Assert.Matches(@"refuses the password of fencer.* \(check the password: it ends with a space\)", _said.ToString());
        Assert.Equal((Password, 0), (choices.Passwords["ipmi-password"], choices.DeviceFaults.Count));
    }

    [NeedsFact("chmod")]
    public void A_folder_that_etcd_could_not_enter_is_named_at_once()
    {
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(_machine.Files.Member)!).FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Assert.Contains("chmod 755", Assert.Throws<SetupException>(() => _machine.Found()).Message);
    }

    [NeedsFact("sh unshare", root: true), Trait("Needs", "root")]
    public async Task A_script_is_told_of_a_wrong_password_and_goes_on_without_a_question()
    {
        _machine.WithIpmiTool().With("/password", "wrong\n");
        var options = new InitOptions
        {
            Hosts = ["a=192.0.2.11", "b=192.0.2.12"],
            Witness = "w=192.0.2.13",
            Fence = "ipmi",
            FenceUser = "fencer",
            Plugs = ["a=192.0.2.21", "b=192.0.2.22"],
            PasswordFile = _machine.Host.At("/password"),
            Yes = true,
        };
        var input = new CountingReader("");
        var choices = (await RunAsync(input, options: options))!;
        Assert.Contains("/etc/actorha/ipmi.password", Assert.Single(choices.DeviceFaults).Fix);
        Assert.Equal((0, false), (input.Lines, choices.DisablesSleep));
    }

    [Fact]
    public async Task The_plan_names_a_missing_program_and_the_rules_for_the_firewall()
    {
        _machine.With("/etc/debian_version", "13.1\n").With("/etc/ufw/ufw.conf", "ENABLED=yes\n");
        Assert.Null(await RunAsync(new StringReader($"{Ipmi}{Password}\n\n")));
        Assert.Contains("fix: apt-get install ipmitool", _said.ToString());
        Assert.Contains("ufw allow proto tcp from 192.0.2.12 to any port 2379,2380,7411,7412,49152:49215", _said.ToString());
    }

    [Theory]
    [InlineData(true, "\n", 1)]
    [InlineData(true, "n\n", 0)]
    [InlineData(false, "y\n", 0)]
    public void Join_offers_to_disable_sleep_only_on_a_terminal(bool isTerminal, string typed, int commands)
    {
        _machine.With("/sys/power/state", "freeze mem\n");
        RemainingSetupSteps.DisableSleep(Terminal(new StringReader(typed)) with { InputIsTerminal = isTerminal }, mayAsk: true);
        Assert.Equal(commands, _run.Count);
    }

    /// <summary>Proxmox VE 9 with an NFS server, and a cable that corosync does not use.</summary>
    private void WithRecommendedSite()
    {
        _network = TestMachine.Network("pve1");
        string[] programs = ["/usr/bin/ssh", "/usr/bin/ssh-keygen", "/usr/sbin/sendmail", "/usr/sbin/watchdog-mux", "/dev/watchdog"];
        foreach (var file in programs) _machine.With(file, "");
        _machine
            .WithIpmiTool()
            .With("/etc/debian_version", "13.1\n")
            .With("/etc/pve/corosync.conf", DoctorTests.TwoNodes)
            .With("/etc/pve/storage.cfg", "nfs: nas\n\tserver 192.0.2.14\n\texport /vms\n\tcontent images\n")
            .With("/etc/pve/nodes/pve1/qemu-server/101.conf", "name: mail\nmemory: 64\nscsi0: nas:101/vm-101-disk-0.raw\n");
    }

    private Terminal Terminal(TextReader input) =>
        new() { Out = _said, Error = _said, In = input, InputIsTerminal = true, Host = new LocalMachine(_machine.Host.Root, Record) };

    private string? Record(string program, IReadOnlyList<string> arguments)
    {
        _run.Add($"{program} {string.Join(' ', arguments)}");
        return null;
    }

    private Task<InitChoices?> RunAsync(TextReader input, bool triesDevices = true, InitOptions? options = null)
    {
        var terminal = Terminal(input);
        var answers = new InitAnswers(terminal, asks: options is null) { Network = _network };
        return new InitDialog(terminal, options ?? new(), answers)
        {
            Obstacles = _ => [],
            TryDevices = (config, self, secrets) => triesDevices
                ? FenceDeviceTrial.RunAsync(_machine.Host, config, self, secrets, CancellationToken.None)
                : Task.FromResult<IReadOnlyList<FindingDto>>([]),
        }.RunAsync();
    }

    private sealed class CountingReader(string text) : StringReader(text)
    {
        public int Lines { get; private set; }

        public override string? ReadLine()
        {
            Lines++;
            return base.ReadLine();
        }
    }
}
