using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Core;
using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary>
/// <c>actorha join</c> offers its host's libvirt domains; <c>init</c> has found those of Proxmox. They are read from the host's files,
/// because the journal has no inventory before all members have joined. Until then a stopped domain is not added: another host may have a
/// newer definition of it.
/// </summary>
internal static class JoinDomainOffer
{
    public static async Task MakeAsync(CommandContext call, string host, bool? answer = null)
    {
        var folder = call.Terminal.Host.At("/etc/libvirt/qemu");
        if (!Directory.Exists(folder)) return;
        try
        {
            var session = new TerminalOperatorSession(call, yes: answer == true);
            var (current, known) = (await CurrentConfig.GetAsync(session), await GuestList.GetAsync(call));
            var taken = known.Where(guest => guest.Managed).Select(guest => guest.Key).ToHashSet();
            var found = LibvirtFolder.Definitions(folder).Select(file => Read(call, file))
                .Where(each => !NewGuests.IsIgnored(current.Config, each.Guest) && !taken.Contains(NewGuests.IgnoreEntry(each.Guest)))
                .ToDictionary(each => Listed(each.Guest, host), each => each.Files);
            if (found.Count == 0) return;
            var names = UnprotectedGuests.List([.. found.Keys.Select(guest => guest.Name)]);
            call.Terminal.Out.WriteLine(Terminal.Plain($"This host has unmanaged domains: {names}."));
            var add = new AddGuestsOperation(session) { AlwaysAsks = true };
            List<ListedGuestDto> running = [.. found.Keys.Where(guest => guest.Running)];
            var isOffered = (answer ?? call.Terminal.InputIsTerminal) && running.Count > 0;
            var isAdded = isOffered
                && await add.AddAsync(current, known, running, guest => Task.FromResult(found[guest])) == ConfigChangeOutcome.Done;
            if (isAdded && running.Count == found.Count) return;
        }
        catch (Exception e)
            when (e is BadRequestException or InvalidChangeException or Hocon.HoconException or IOException or UnauthorizedAccessException)
        {
            call.Terminal.Error.WriteLine(Terminal.Plain($"warning: this host's domains were not added: {e.Message}"));
        }
        call.Terminal.Out.WriteLine("When all members have joined, actorha vm add --all adds the remaining ones.");
    }

    private static (HostGuest Guest, GuestFilesDto Files) Read(CommandContext call, string file)
    {
        var (name, text) = (Path.GetFileNameWithoutExtension(file), ImportFile.Read(file).ReadText());
        var guest = new HostGuest("libvirt", name, name)
        {
            Identity = $"{LibvirtDomain.Read(text, out _)?.Uuid}",
            IsRunning = LibvirtFolder.IsRunning(call.Terminal.Host, file),
            HasSavedMemory = File.Exists(call.Terminal.Host.At($"/var/lib/libvirt/qemu/save/{name}.save")),
        };
        return (guest, new(new Dictionary<string, string> { [Path.GetFileName(file)] = text }, NewGuests.WhyNotAdd(guest)));
    }

    private static ListedGuestDto Listed(HostGuest guest, string host) =>
        new(
            guest.Name, guest.Driver, guest.Id, NewGuests.IgnoreEntry(
                guest), host, guest.IsRunning, false, GuestProtection.Unprotected, "");
}
