using System.Text.Json;
using ActorHa.Cli.Commands;
using ActorHa.Cli.Views;
using ActorHa.Configuration.Proxmox;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary>Fetches and prints the list of guests, for <c>actorha vm list</c> and other commands.</summary>
internal static class GuestList
{
    private static readonly JsonSerializerOptions Indented = new(ApiContract.Json) { WriteIndented = true };

    public static async Task<IReadOnlyList<ListedGuestDto>> GetAsync(CommandContext call) =>
        (await call.Agent.GetAsync<GuestListDto>(ApiContract.Guests, call.Cancel)).Guests;

    public static async Task<int> PrintAsync(CommandContext call, bool json)
    {
        var list = await call.Agent.GetAsync<GuestListDto>(ApiContract.Guests, call.Cancel);
        var text = json ? JsonSerializer.Serialize(list, Indented) : string.Join('\n', Lines(list.Guests));
        await call.Terminal.Out.WriteLineAsync(text);
        return ExitCodes.Ok;
    }

    /// <summary>The name of the VM that a word means. That is the word itself, unless it is only one guest's name in Proxmox VE.</summary>
    public static async Task<string> NameOfAsync(CommandContext call, string word)
    {
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            if (status.Vms.Any(vm => vm.Name == word)) return word;
            var matches = (await GetAsync(call)).Where(guest => word == guest.Alias || word == guest.Name).ToList();
            return matches is [var only] ? only.Name : word;
        }
        catch (Exception e) when (e is BadRequestException or NoAnswerException)
        {
            // The command itself says what is wrong.
            return word;
        }
    }

    private static IEnumerable<string> Lines(IReadOnlyList<ListedGuestDto> guests)
    {
        if (guests.Count == 0) return ["no guests"];
        var rows = guests.Select(guest => new[]
        {
            guest.Names, ProxmoxGuestKind.Of(guest.Driver) is not null ? $"{guest.Driver} {guest.Id}" : guest.Driver, guest.Host ?? "-",
            guest.State ?? (guest.Running ? "running" : "stopped"), guest.ProtectionName, guest.Explanation,
        });
        var table = TextTable.Lines([["GUEST", "DRIVER", "HOST", "STATE", "PROTECTION", "REASON"], .. rows]);
        var isOpen = guests.Any(guest => guest is { Managed: false, Protection: GuestProtection.Unprotected });
        return isOpen ? [.. table, "", UnprotectedGuests.Advice] : table;
    }
}
