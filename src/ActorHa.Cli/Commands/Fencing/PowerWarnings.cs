using ActorHa.Ports.Api;

namespace ActorHa.Cli.Commands;

/// <summary>What a person at a terminal should know before the question whether to switch a host.</summary>
internal static class PowerWarnings
{
    /// <summary>Names the unmanaged guests that run on a host, before its power is cut.</summary>
    public static Task OfPowerOffAsync(CommandContext call, string host) => PrintAsync(call, status =>
        status.Members.Where(member => member.Name == host).SelectMany(member => member.RunningUnmanaged()).ToList() is [_, ..] running
            ? $"{host} runs guests that ActorHa does not manage: {UnprotectedGuests.List(running)}"
            : null);

    /// <summary>Gives the precaution about a lowered vote, before a host is switched on.</summary>
    public static Task OfPowerOnAsync(CommandContext call, string host) =>
        PrintAsync(call, status => ProxmoxQuorumText.Precaution(status.Members, host));

    private static async Task PrintAsync(CommandContext call, Func<StatusDto, string?> warning)
    {
        if (!call.Terminal.InputIsTerminal) return;
        try
        {
            var status = await call.Agent.GetAsync<StatusDto>(ApiContract.Status, call.Cancel);
            if (warning(status) is { } text) call.Terminal.Out.WriteLine(Terminal.Plain(text));
        }
        catch (BadRequestException)
        {
            // The cluster still refuses what is unsafe.
        }
    }
}
