using ActorHa.Lab.Demo;

namespace ActorHa.Lab.Benches;

/// <summary>Fills the inventory of the host that takes the VMs over: idle QEMU processes, each with a disk of its own.</summary>
internal static class UnmanagedGuests
{
    /// <summary>So many start within the time that the lab gives a command.</summary>
    private const int Batch = 10;

    private const string Host = "rainbowdash";

    private const string Start = """
        for n in $(seq "$0" "$1"); do
          truncate -s 1M /run/lab/unmanaged-$n.img
          qemu-system-x86_64 -name unmanaged-$n -machine none -nodefaults -display none -daemonize \
            -drive file=/run/lab/unmanaged-$n.img,format=raw,if=none </dev/null >/dev/null 2>&1
        done
        """;

    /// <summary>Starts them, and waits until the journal has them all.</summary>
    internal static async Task StartAsync(RunningSite site, int count)
    {
        for (var first = 1; first <= count; first += Batch)
            await site.Lab.AskAsync("inside", Host, "sh", "-ec", Start, $"{first}", $"{Math.Min(first + Batch - 1, count)}");
        async Task<bool> AreListedAsync() =>
            (await site.StatusAsync(site.Third))?.Members.Single(member => member.Name == Host).Unmanaged?.Count >= count;
        await site.AwaitAsync($"{count} unmanaged guests in the inventory of {Host}", AreListedAsync, TimeSpan.FromMinutes(2));
        Bench.Progress($"{Host} has {count} unmanaged guests");
    }
}
