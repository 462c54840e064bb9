using System.Diagnostics;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;
using ActorHa.Drivers.Hypervisors.Inventory;
using ActorHa.Drivers.Hypervisors.Processes;
using ActorHa.Drivers.Tests.Backends;
using ActorHa.Ports;
using ActorHa.Testing;
using static System.Threading.CancellationToken;

namespace ActorHa.Drivers.Tests.Qemu;

/// <summary>A host lists every QEMU process, and says beforehand whether it could start a VM.</summary>
[Collection("vms of this host")]
public sealed class InventoryTests
{
    private const string Qemu = "qemu-system-x86_64";

    [NeedsFact(Qemu)]
    public async Task Processes_that_people_started_are_listed_beside_the_managed_one_until_they_end()
    {
        await using var bench = new Bench();
        var (driver, image, name) = (bench.Driver(), bench.Image(), $"<b>\t{bench.Vm}");
        Assert.Null((await driver.SearchAsync(None)).Guests);
        driver.Know(new Dictionary<VmName, VmDefinition> { [bench.Vm] = new("qemu", bench.Order().Definition) });
        Assert.True((await driver.StartAsync(bench.Order(), None)).Started);
        Process[] others = [Start("-name", name), Start("-name", name), Start("-drive", "file=disk.raw,format=raw,if=none")];
        try
        {
            var guests = await driver.GuestsAsync(all => all.Count(g => g.Name == name) == 2 && all.Any(g => g.Disks.Has(image)));
            Assert.Equal(bench.Vm, guests.Single(guest => guest.Id == bench.Vm.Value).Vm);
            Assert.Equal(guests.Count, guests.DistinctBy(guest => guest.Key).Count());
            var nameless = new HostGuest("qemu", $"pid {others[2].Id}", $"pid {others[2].Id}") { IsRunning = true, Disks = new([image]) };
            Assert.Contains(nameless with { MemoryMb = 64 + 96 }, guests.Select(guest => guest with { DiskIds = null }));
        }
        finally
        {
            foreach (var other in others) other.Kill();
        }

        await driver.GuestsAsync(all => !all.Any(guest => guest.Name == name || guest.Disks.Has(image)));
        foreach (var other in others) other.Dispose();

        Process Start(params string[] more) =>
            Process.Start(new ProcessStartInfo(Qemu, [.. Bench.Paused, .. more]) { WorkingDirectory = bench.Dir })!;
    }

    [NeedsFact(Qemu)]
    public async Task A_target_that_could_not_boot_the_vm_fails_the_move_and_only_a_newer_machine_type_makes_it_impossible()
    {
        await using var bench = new Bench();
        var driver = bench.Driver();
        var iso = Path.Combine(bench.Dir, "disk.raw");
        var order = new MigrationOrder(1, MigrationStep.CheckStart, new MemberName("hostB"))
        {
            Driver = "qemu",
            Definition = bench.Order(7, "-cdrom", iso).Definition,
            Epoch = new Epoch(7),
        };
        var check = await driver.MigrateAsync(bench.Vm, order);
        Assert.Equal(MigrationOutcome.Failed, check.Outcome);
        Assert.Contains(iso, check.Text, StringComparison.Ordinal);
        Assert.Equal(MigrationOutcome.Failed, await ReceiveAsync("q35"));

        bench.Image();
        Assert.Equal(MigrationAnswer.Done, await driver.MigrateAsync(bench.Vm, order));
        Assert.Equal(MigrationOutcome.Impossible, await ReceiveAsync("pc-q35-99.0"));
        Assert.DoesNotContain(await driver.FindAsync(None), found => found.Vm == bench.Vm);

        async Task<MigrationOutcome> ReceiveAsync(string machine)
        {
            var offer = $$"""{"Fingerprint":"","Processor":"","Machine":"{{machine}}"}""";
            return (await driver.MigrateAsync(bench.Vm, order with { Step = MigrationStep.Receive, Offer = offer })).Outcome;
        }
    }

    [Fact]
    public async Task A_hypervisor_that_hangs_is_asked_once_and_its_last_list_is_kept()
    {
        using var gate = new SemaphoreSlim(0);
        var backend = new Slow(gate);
        var files = new GuestListCache(backend);
        Assert.Null(await files.AskAsync([]));
        gate.Release();
        await Bench.UntilAsync(() => files.AskAsync([]).Result is not null);

        Assert.Single((await files.AskAsync([41]))!);
        await Bench.UntilAsync(() => backend.Calls == 2);
        Assert.True(files.AskAsync([41, 42]).IsCompletedSuccessfully);
        Assert.Equal(2, backend.Calls);
        gate.Release();
    }

    private sealed class Slow(SemaphoreSlim gate) : IGuestInventory
    {
        private int _calls;

        public int Calls => Volatile.Read(ref _calls);

        public string Driver => "slow";

        public IReadOnlyList<HostGuest> ListGuests()
        {
            Interlocked.Increment(ref _calls);
            gate.Wait();
            return [new(Driver, "1", "one")];
        }
    }
}
