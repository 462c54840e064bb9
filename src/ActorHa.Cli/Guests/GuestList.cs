using System.Text.Json;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Views;
using ActorHa.Configuration.Proxmox;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary><c>actorha vm list</c>, and which guests a command's words name.</summary>
internal static class GuestList
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static async Task<IReadOnlyList<ListedGuestDto>> GetAsync(Call call) =>
        (await call.Agent.GetAsync<GuestListDto>(ApiContract.Guests, call.Cancel)).Guests;

    public static async Task<int> PrintAsync(Call call, bool json)
    {
        var list = await call.Agent.GetAsync<GuestListDto>(ApiContract.Guests, call.Cancel);
        var text = json ? JsonSerializer.Serialize(list, Indented) : string.Join('\n', Lines(list.Guests));
        await call.Terminal.Out.WriteLineAsync(text);
        return ExitCodes.Ok;
    }

    /// <summary>
    /// The guests that these names, IDs or keys mean. Where a word fits several, those that the command is for come first.
    /// </summary>
    /// <exception cref="BadRequestException">A word means none, or several.</exception>
    public static List<ListedGuestDto> Named(IReadOnlyList<ListedGuestDto> guests, IEnumerable<string> words, bool managed)
    {
        var byWord = guests.SelectMany(guest => new[] { guest.Name, guest.Id, guest.Key }.Select(word => (word, guest)))
            .ToLookup(each => each.word, each => each.guest, StringComparer.OrdinalIgnoreCase);
        return [.. words.Select(word => One(word, [.. byWord[word].Distinct()])).Distinct()];

        ListedGuestDto One(string word, List<ListedGuestDto> fitting)
        {
            if (fitting.Exists(guest => guest.Managed == managed)) fitting.RemoveAll(guest => guest.Managed != managed);
            return fitting is [var one] ? one : throw new BadRequestException(Terminal.Plain(fitting.Count == 0
                ? $"there is no guest {word}: see actorha vm list (a new guest appears there within 10 s)"
                : $"{word} names several guests: use one of {string.Join(", ", fitting.Select(guest => guest.Key))}"));
        }
    }

    /// <summary>Names the unmanaged guests that run on a host, before a person is asked whether to cut its power.</summary>
    public static async Task WarnOfUnmanagedAsync(Call call, string host)
    {
        if (!call.Terminal.InputIsTerminal) return;
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            var running = status.Members.Where(member => member.Name == host).SelectMany(member => member.RunningUnmanaged()).ToList();
            if (running.Count > 0)
                call.Terminal.Out.WriteLine(
                    Terminal.Plain($"{host} runs guests that ActorHa does not manage: {UnprotectedGuests.List(running)}"));
        }
        catch (BadRequestException)
        {
            // The cluster names them too, and refuses without --force.
        }
    }

    private static IEnumerable<string> Lines(IReadOnlyList<ListedGuestDto> guests)
    {
        if (guests.Count == 0) return ["no guests"];
        var rows = guests.Select(guest => new[]
        {
            guest.Name, ProxmoxKind.Of(guest.Driver) is not null ? $"{guest.Driver} {guest.Id}" : guest.Driver, guest.Host ?? "-",
            guest.State ?? (guest.Running ? "running" : "stopped"), $"{guest.Protection}".ToLowerInvariant(), guest.Reason,
        });
        var table = TextTable.Lines([["GUEST", "DRIVER", "HOST", "STATE", "PROTECTION", "REASON"], .. rows]);
        var isOpen = guests.Any(guest => guest is { Managed: false, Protection: GuestProtection.Unprotected });
        return isOpen ? [.. table, "", UnprotectedGuests.Advice] : table;
    }
}
