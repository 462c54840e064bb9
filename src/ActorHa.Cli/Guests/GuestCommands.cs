using System.CommandLine;
using ActorHa.Cli.Commands;
using ActorHa.Configuration;
using ActorHa.Import;
using ActorHa.Ports.Api;

namespace ActorHa.Cli.Guests;

/// <summary>The commands of <c>actorha vm</c> that say which guests the cluster manages, and how.</summary>
internal static class GuestCommands
{
    private const string Guests = "NAME|ID";
    private const int DefinitionPolls = 80;

    public static IEnumerable<Command> Make(Action<Command, Func<CommandContext, ParseResult, Task<int>>> act)
    {
        var json = new Option<bool>("--json") { Description = "Print JSON" };
        var list = new Command("list", "List every guest of the site, and whether it is protected") { json };
        act(list, (call, parsed) => GuestList.PrintAsync(call, parsed.GetValue(json)));

        var (added, all, sure) = (Several(ArgumentArity.ZeroOrMore), new Option<bool>("--all"), Yes());
        all.Description = "Every unmanaged guest that is not ignored";
        var add = new Command("add", "Check guests and manage them, without a restart") { added, all, sure };
        add.Validators.Add(result =>
        {
            if (result.GetValue(all) == result.GetValue(added) is [_, ..]) result.AddError("name the guests, or use --all");
        });
        act(add, (call, parsed) => AddAsync(call, parsed.GetValue(added) ?? [], parsed.GetValue(sure)));

        var (released, yes) = (Several(ArgumentArity.OneOrMore), Yes());
        var release = new Command("release", "Give VMs back to their hypervisors, still running, and ignore them") { released, yes };
        act(release, (call, parsed) => CurrentConfig.EditAsync(
            new TerminalOperatorSession(call, parsed.GetValue(yes)),
            current => ReleaseAsync(call, current, parsed.GetRequiredValue(released))));

        var ignored = Several(ArgumentArity.OneOrMore);
        var ignore = new Command("ignore", "Accept that guests stay unmanaged, and stop warning of them") { ignored };
        act(ignore, (call, parsed) => CurrentConfig.EditAsync(
            new TerminalOperatorSession(call), current => IgnoreAsync(call, current, parsed.GetRequiredValue(ignored))));

        var vm = new Argument<string>("VM") { Description = "VM name" };
        var settings = new Argument<string[]>("KEY=VALUE")
        {
            Description = "Such as priority=200 or hosts=pve1,pve2; without a value, the default",
            Arity = ArgumentArity.OneOrMore,
        };
        var set = new Command("set", "Change keys of a VM's configuration") { vm, settings };
        act(set, (call, parsed) => CurrentConfig.EditAsync(
            new TerminalOperatorSession(call),
            current => SetAsync(call, current, parsed.GetRequiredValue(vm), parsed.GetRequiredValue(settings))));
        return [list, add, release, ignore, set];

        static Argument<string[]> Several(ArgumentArity arity) => new(Guests) { Description = "As in actorha vm list", Arity = arity };

        static Option<bool> Yes() => new("--yes") { Description = "Do not ask for confirmation" };
    }

    private static async Task<int> AddAsync(CommandContext call, string[] words, bool yes) =>
        ExitCodes.Of(await new AddGuestsOperation(new TerminalOperatorSession(call, yes)).RunAsync(words));

    private static async Task<int> ReleaseAsync(CommandContext call, CurrentConfig current, string[] words)
    {
        var guests = GuestLookup.Named(await GuestList.GetAsync(call), words, managed: true);
        if (guests.Find(guest => !guest.Managed) is { } other) return await call.RefuseAsync(new(false, $"{other.Name} is not managed"));
        foreach (var bare in guests.Where(guest => !Core.DriverCapabilities.Of(guest.Driver).HasOtherStarters))
            if (!current.Session.Confirm($"{bare.Name} has no hypervisor that could start it again. Release it?")) return ExitCodes.Bad;
        var names = guests.ConvertAll(guest => guest.Name);
        var text = ConfigEdits.SetIgnored(
            ConfigEdits.RemoveVms(current.Text, names), current.Config.Ignored.Union(guests.Select(g => g.Key)));
        var result = await current.ReplaceAsync(text, command => command with { Release = names });
        if (result == ConfigChangeOutcome.Done) await AwaitDefinitionsAsync(call, names);
        return ExitCodes.Of(result);
    }

    /// <summary>Waits until the hypervisor has the definitions back. Before that, a guest that shuts down would vanish.</summary>
    private static async Task AwaitDefinitionsAsync(CommandContext call, List<string> names)
    {
        for (var tries = 1; ; tries++)
        {
            var list = await call.Agent.GetAsync<GuestListDto>(ApiContract.Guests, call.Cancel);
            if (names.Find(list.BeingGivenBack.ContainsKey) is not { } name) return;
            if (tries == DefinitionPolls)
            {
                await call.Terminal.Out.WriteLineAsync($"{list.BeingGivenBack[name]} has not defined {name} yet, and will when it can");
                return;
            }
            await Task.Delay(TimeSpan.FromMilliseconds(250), call.Cancel);
        }
    }

    private static async Task<int> IgnoreAsync(CommandContext call, CurrentConfig current, string[] words)
    {
        var guests = GuestLookup.Named(await GuestList.GetAsync(call), words, managed: false);
        if (guests.Find(guest => guest.Managed) is { } managed)
            return await call.RefuseAsync(new(false, $"{managed.Name} is managed: actorha vm release {managed.Name} gives it back"));
        var text = ConfigEdits.SetIgnored(current.Text, current.Config.Ignored.Union(guests.Select(g => g.Key)));
        return ExitCodes.Of(await current.ReplaceAsync(text));
    }

    private static async Task<int> SetAsync(CommandContext call, CurrentConfig current, string word, string[] settings)
    {
        var guest = GuestLookup.Named(await GuestList.GetAsync(call), [word], managed: true)[0];
        if (!guest.Managed) return await call.RefuseAsync(new(false, $"{guest.Name} is not managed: run actorha vm add first"));
        return await ConfigKeySetter.ApplyAsync(
            current, settings, (text, key, value) => ConfigEdits.SetVmKey(text, guest.Name, key, value));
    }
}
