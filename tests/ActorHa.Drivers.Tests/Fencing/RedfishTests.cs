using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Fencing.Redfish;
using ActorHa.Drivers.Tests.Fencing.Contract;
using ActorHa.Lab.Devices;
using ActorHa.Ports;
using ActorHa.Testing;

namespace ActorHa.Drivers.Tests.Fencing;

public sealed class RedfishTests
{
    private const string Own = "4c4c4541-0042-3510-8052-b4c04f4e4c31", Turned = "41454c4c-4200-1035-8052-b4c04f4e4c31";

    [Fact]
    public async Task A_system_that_says_Off_in_its_own_chassis_that_says_On_is_not_off()
    {
        await using var bench = new HttpDeviceBench("redfish");
        Assert.Equal(Power.On, await bench.PowerAsync());
        bench.Device.Faults.Lies = true;
        Assert.Equal(Power.Unknown, await bench.PowerAsync());
        bench.World.HasPower = false;
        Assert.Equal(Power.Off, await bench.PowerAsync());
    }

    [Theory]
    [InlineData("LastState", true)]
    [InlineData("AlwaysOff", true)]
    [InlineData("AlwaysOn", false)]
    [InlineData(null, false)]
    public async Task A_power_policy_that_may_leave_the_host_off_is_a_warning(string? policy, bool isWarning)
    {
        await using var bench = new HttpDeviceBench("redfish");
        bench.Bmc.PowerPolicy = policy;
        var check = await bench.CheckAsync();
        Assert.Equal((true, isWarning), (check.Ready, check.Warning?.Contains("chassis policy always-on") == true));
    }

    [Fact]
    public async Task A_blade_must_be_named_and_its_enclosure_stays_on()
    {
        await using var unnamed = new HttpDeviceBench("redfish", (_, device) => ((RedfishSimulator)device).SharesChassis = true);
        Assert.Contains("its systems are [1, 2]", (await unnamed.CheckAsync()).Detail);
        await using var bench = new HttpDeviceBench("redfish", (options, _) => options["plug"] = "1");
        bench.Bmc.SharesChassis = true;
        Assert.True((await bench.CheckAsync()).Ready);
        Assert.Equal((SwitchResult.Answered, Power.Off), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Fact]
    public async Task An_Off_from_before_the_hosts_boot_does_not_count_while_it_may_be_stale()
    {
        await using var bench = new HttpDeviceBench("redfish");
        Assert.Equal(Power.On, await bench.PowerAsync());
        bench.Bmc.Stale = "Off";
        bench.Driver.Expect(HttpWorld.Host, new(2));
        Assert.Equal(Power.Unknown, await bench.PowerAsync());
        bench.Advance(RedfishDevice.StaleFor);
        Assert.Equal(Power.Off, await bench.PowerAsync());
    }

    [Fact]
    public async Task An_Off_counts_after_a_command_that_found_the_system_on_before_any_check()
    {
        await using var bench = new HttpDeviceBench("redfish");
        bench.Driver.Expect(HttpWorld.Host, new(2));
        Assert.Equal((SwitchResult.Answered, Power.Off), (await bench.OffAsync(), await bench.PowerAsync()));
    }

    [Theory]
    [InlineData(Own, "", true, false)]
    [InlineData(Turned, "", true, false)]
    [InlineData("", "sn-1", true, false)]
    [InlineData("4c4c4542-0042-3510-8052-b4c04f4e4c32", "", false, true)]
    [InlineData("", "SN-2", false, true)]
    [InlineData("", "", false, false)]
    public async Task The_check_passes_only_for_a_system_with_the_hosts_UUID_or_serial(string uuid, string serial, bool ready, bool wrong)
    {
        await using var bench = new HttpDeviceBench("redfish");
        bench.Driver.Expect(new(uuid, serial, false), new(1));
        var check = await bench.CheckAsync();
        Assert.Equal((ready, wrong), (check.Ready, check.Wrong));
    }

    [Theory]
    [InlineData(400, false, SwitchResult.Answered)]
    [InlineData(409, false, SwitchResult.Answered)]
    [InlineData(409, true, SwitchResult.Refused)]
    [InlineData(403, false, SwitchResult.Refused)]
    [InlineData(500, false, SwitchResult.Unanswered)]
    public async Task An_error_means_already_off_only_if_the_system_then_says_so(int status, bool hasPower, SwitchResult result)
    {
        await using var bench = new HttpDeviceBench("redfish");
        (bench.Bmc.StatusOfCommands, bench.World.HasPower) = (status, hasPower);
        Assert.Equal(result, await bench.OffAsync());
    }

    [Theory]
    [InlineData(null, "HTTP 403 The request has failed: InsufficientPrivilege.")]
    [InlineData("MessageId", "HTTP 403 Base.1.19.InsufficientPrivilege")]
    [InlineData("MessageID", "HTTP 403 Base.1.19.InsufficientPrivilege")]
    public async Task A_refusal_shows_its_reason_also_if_the_bmc_sends_only_a_message_id(string? key, string reason)
    {
        await using var bench = new HttpDeviceBench("redfish");
        (bench.Bmc.OnlyMessageKey, bench.Bmc.StatusOfCommands) = (key, 403);
        Assert.EndsWith(reason, (await bench.Driver.ForceOffAsync(bench.Driver.Stamp(), TimeSpan.Zero, default)).Detail);
    }

    [Fact]
    public async Task A_message_id_is_shown_with_its_arguments()
    {
        await using var bench = new HttpDeviceBench("redfish");
        (bench.Bmc.OnlyMessageKey, bench.Bmc.StatusIfAlready) = ("MessageID", 400);
        Assert.EndsWith("InvalidOperationForSystemState: On", (await bench.Driver.PowerOnAsync(TimeSpan.Zero, default)).Detail);
    }

    [Fact]
    public async Task One_session_is_reused_renewed_when_it_has_ended_and_closed_at_the_end()
    {
        await using var bench = new HttpDeviceBench("redfish");
        for (var i = 0; i < 5; i++) await bench.CheckAsync();
        Assert.Equal(1, bench.Bmc.Logins);
        bench.Bmc.Tokens.Clear();
        Assert.Equal((SwitchResult.Answered, 2), (await bench.OffAsync(), bench.Bmc.Logins));
        await bench.Driver.DisposeAsync();
        // The logout has a second, which a busy machine may miss.
        for (var began = Stopwatch.StartNew(); bench.Bmc.Tokens.Count > 0 && began.Elapsed.TotalSeconds < 30;) await Task.Delay(20);
        Assert.Empty(bench.Bmc.Tokens);
    }

    [Fact]
    public async Task A_check_finds_the_system_again_if_a_resource_has_gone()
    {
        await using var bench = new HttpDeviceBench("redfish");
        Assert.True((await bench.CheckAsync()).Ready);
        bench.Device.OnRequest = request => (request.Path, bench.Device.OnRequest) = ("/redfish/v1/Systems/gone", null);
        Assert.True((await bench.CheckAsync()).Ready);
    }

    [Fact]
    public async Task A_bmc_without_a_free_session_still_fences_and_a_refused_password_is_not_tried_at_each_reading()
    {
        await using var full = new HttpDeviceBench("redfish", (_, device) => ((RedfishSimulator)device).MostSessions = 0);
        Assert.Equal(SwitchResult.Answered, await full.OffAsync());
        await using var bench = new HttpDeviceBench("redfish", (_, device) => device.Password = "another");
        for (var i = 0; i < 5; i++) await bench.PowerAsync();
        Assert.Equal(1, bench.Bmc.Logins);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_certificate_that_is_not_trusted_gets_no_password_and_its_fingerprint_is_shown(bool isPinned)
    {
        var real = "";
        await using var bench = new HttpDeviceBench("redfish", (options, _) =>
        {
            options.Remove("fingerprint", out real);
            if (isPinned) options["fingerprint"] = new('0', 64);
        });
        Assert.Contains($"set fingerprint = \"{real}\"", (await bench.CheckAsync()).Detail);
        Assert.Equal(0, bench.Bmc.Logins);
    }

    [Fact]
    public async Task A_certificate_of_the_ca_file_is_trusted()
    {
        var file = Path.GetTempFileName();
        await using var bench = new HttpDeviceBench("redfish", (options, device) =>
        {
            File.WriteAllText(options["ca-file"] = file, device.Certificate!.ExportCertificatePem());
            options.Remove("fingerprint");
        });
        File.Delete(file);
        Assert.True((await bench.CheckAsync()).Ready);
    }

    [Fact]
    public async Task A_wrong_password_is_tried_too_seldom_to_lock_the_account_and_works_again_once_it_is_right()
    {
        await using var bench = new HttpDeviceBench("redfish", (_, device) => device.Password = "another");
        for (var seconds = 0; seconds < 900; seconds += 10, bench.Advance(TimeSpan.FromSeconds(10))) await bench.PowerAsync();
        Assert.Equal(2, bench.Bmc.Logins);
        bench.Device.Password = HttpDeviceSimulator.UsualPassword;
        bench.Advance(TimeSpan.FromMinutes(15));
        Assert.Equal(Power.On, await bench.PowerAsync());
    }

    [Fact]
    public async Task A_connection_that_is_closed_without_an_answer_leads_to_a_new_login()
    {
        await using var bench = new HttpDeviceBench("redfish");
        Assert.Equal(Power.On, await bench.PowerAsync());
        bench.Bmc.OnLostSession = context => Task.Run(context.Abort);
        bench.Bmc.Tokens.Clear();
        Assert.Equal((Power.On, 2), (await bench.PowerAsync(), bench.Bmc.Logins));
    }

    [Fact]
    public async Task A_user_that_may_not_reset_leaves_no_sessions_behind()
    {
        await using var bench = new HttpDeviceBench("redfish");
        bench.Bmc.StatusOfCommands = 403;
        for (var i = 0; i < 3; i++) Assert.Equal(SwitchResult.Refused, await bench.OffAsync());
        Assert.Single(bench.Bmc.Tokens);
    }

    [Theory]
    [InlineData("https://127.0.0.1:1/redfish/v1/", "which is another server")]
    [InlineData("/redfish/v1/", "more than 3 times")]
    public async Task A_redirect_to_another_server_or_in_a_circle_is_not_followed(string place, string why)
    {
        await using var bench = new HttpDeviceBench("redfish", (_, device) => device.Redirect = _ => place);
        Assert.Contains(why, (await bench.CheckAsync()).Detail);
    }

    [Theory]
    [InlineData("RSA key exchange only")]
    [InlineData("SHA-1 only")]
    public async Task Old_ciphers_need_their_key_which_the_failure_names(string quirk)
    {
        await using var bench = new HttpDeviceBench("redfish", (options, _) => options.Remove("old-ciphers"), quirk);
        Assert.Contains("old-ciphers = yes", (await bench.CheckAsync()).Detail);
    }

    [NeedsFact("fence_redfish redfishtool")]
    public async Task Independent_clients_accept_the_simulator_and_fence_redfish_believes_a_wrong_Off()
    {
        await using var bench = new HttpDeviceBench("redfish");
        var (user, password) = (RedfishSimulator.User, HttpDeviceSimulator.UsualPassword);
        string[] agent = ["-a", "127.0.0.1", "-u", $"{bench.Device.Port}", "-l", user, "-p", password, "--ssl-insecure", "-o"];
        string[] tool = ["-r", $"127.0.0.1:{bench.Device.Port}", "-u", user, "-p", password, "-S", "Always", "-A", "Session", "-T", "60"];
        Assert.Contains("Status: ON", await RunAsync("fence_redfish", [.. agent, "status"]));
        Assert.Contains("Powered OFF", await RunAsync("fence_redfish", [.. agent, "off"]));
        Assert.False(bench.World.HasPower);
        await RunAsync("redfishtool", [.. tool, "Systems", "-1", "reset", "On"]);
        Assert.True(bench.World.HasPower);
        Assert.Contains("\"PowerState\": \"On\"", await RunAsync("redfishtool", [.. tool, "Chassis", "-1", "get"]));
        bench.Device.Faults.Lies = true;
        Assert.Contains("Status: OFF", await RunAsync("fence_redfish", [.. agent, "status"]));
    }

    private static async Task<string> RunAsync(string program, string[] words)
    {
        var start = new ProcessStartInfo(program, words) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["no_proxy"] = "127.0.0.1";
        // It would turn the checking of certificates on again.
        start.Environment.Remove("REQUESTS_CA_BUNDLE");
        start.Environment.Remove("CURL_CA_BUNDLE");
        using var process = Process.Start(start)!;
        return string.Concat(await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync()));
    }
}
