namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Options of a call: those that are known with a value or without one; any other is refused.</summary>
internal sealed class Options
{
    private static readonly string[] Alone = ["--skiplock", "--verbose", "--current", "--nocheck", "--online", "--keepActive"];
    private readonly Dictionary<string, string> _given = [];

    internal Options(string[] words)
    {
        for (var i = 0; i < words.Length; i++)
        {
            var option = words[i];
            if (Alone.Contains(option)) _given[option] = "1";
            else if (++i < words.Length) _given[option] = words[i];
            else throw new PveException($"Option {option.TrimStart('-')} requires an argument");
        }
    }

    internal string? this[string name] => _given.GetValueOrDefault(name);

    /// <summary>Refuses what is not among these.</summary>
    internal void MustBe(StandInNode node, string command, params string[] known)
    {
        foreach (var unknown in _given.Keys.Except(known))
        {
            node.Refuse($"{command} {unknown}");
            throw new PveException($"Unknown option: {unknown.TrimStart('-')}");
        }
    }
}
