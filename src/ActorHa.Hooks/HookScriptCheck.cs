namespace ActorHa.Hooks;

/// <summary>Checks an installed hook script.</summary>
internal static class HookScriptCheck
{
    private static bool IsProgram(string file) =>
        OperatingSystem.IsWindows() || File.GetUnixFileMode(file).HasFlag(UnixFileMode.UserExecute);

    /// <summary>See <see cref="HookState.IsOutdated"/>.</summary>
    internal static bool IsOutdated(string text) => HookScript.ListOf(text) is not null && !HookScript.IsCurrentVersion(text);

    /// <summary>The reason why the script does not guard starts; null if it does.</summary>
    internal static string? WhyNot(string file, string text, string? list)
    {
        if (HookScript.ListOf(text) is not { } read) return "its hook is disabled and allows every start";
        if (!HookScript.IsCurrentVersion(text)) return "its hook is from another version";
        if (list is not null && list != read) return $"its hook reads {read}, and the list is {list}";
        return IsProgram(file) ? null : $"{file} cannot be executed";
    }
}
