using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorHa.Lab.Chassis;

namespace ActorHa.Lab.Devices;

/// <summary>OpenIPMI's <c>ipmi_sim</c> as a blade's BMC. It has cipher suite 3, and ignores the question which suites it has.</summary>
public sealed class IpmiSimulator : IAsyncDisposable
{
    /// <summary>The user that may switch the power.</summary>
    public const string User = "fencer";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorha-ipmi-").FullName;
    private readonly TcpListener _chassis = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly IBlade _blade;
    private readonly Process _process;
    private readonly Task _serving;

    /// <summary>Starts it.</summary>
    /// <param name="blade">Its host.</param>
    /// <param name="at">Its address; with port 0, a free port is taken.</param>
    /// <param name="password">The user's.</param>
    /// <param name="systemId">The bytes of its system GUID; null = the blade's UUID, as SMBIOS has it.</param>
    public IpmiSimulator(IBlade blade, IPEndPoint at, string password, byte[]? systemId = null)
    {
        _blade = blade;
        using (var free = new UdpClient(at)) Port = ((IPEndPoint)free.Client.LocalEndPoint!).Port;
        _chassis.Start();
        _serving = Task.Run(ServeAsync);
        // ipmi_lan(5): this program is called with "get power" or "set power 0|1".
        File.WriteAllText(At("chassis"), $"""
            exec 3<>/dev/tcp/127.0.0.1/{((IPEndPoint)_chassis.LocalEndpoint).Port}
            echo "$*" >&3
            read -r answer <&3 && echo "$answer"
            """);
        File.WriteAllText(At("lan.conf"), $"""
            name "actorha"
            set_working_mc 0x20
              startlan 1
                addr {at.Address} {Port}
                priv_limit admin
                allowed_auths_admin md5
                guid {Convert.ToHexStringLower(systemId ?? Guid.Parse(RedfishSimulator.UuidOf(blade.Slot)).ToByteArray())}
              endlan
              chassis_control "bash {At("chassis")}"
              user 2 true "{User}" "{password}" admin 10 md5

            """);
        File.WriteAllText(At("sim.emu"), "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n");
        _process = Process.Start(new ProcessStartInfo("ipmi_sim", ["-c", At("lan.conf"), "-f", At("sim.emu"), "-s", _folder, "-n"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
    }

    /// <summary>Its UDP port.</summary>
    public int Port { get; }

    /// <summary>Each answer of the chassis comes so much later than its reading.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>What the chassis tells the BMC instead of its power state; null = the truth.</summary>
    public string? OddAnswer { get; set; }

    /// <summary>The BMC loses its power.</summary>
    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Kill();
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _chassis.Dispose();
        _process.Dispose();
        _stop.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var call = await _chassis.AcceptTcpClientAsync(_stop.Token);
            using var reader = new StreamReader(call.GetStream());
            var command = await reader.ReadLineAsync(_stop.Token);
            if (command == "set power 0") _blade.CutPower();
            if (command == "set power 1" && !_blade.HasPower) _blade.RestorePower();
            var answer = OddAnswer ?? $"power:{(_blade.HasPower ? 1 : 0)}\n";
            await Task.Delay(Delay, _stop.Token);
            await call.GetStream().WriteAsync(Encoding.ASCII.GetBytes(answer), _stop.Token);
        }
    }

    private string At(string name) => Path.Combine(_folder, name);
}
