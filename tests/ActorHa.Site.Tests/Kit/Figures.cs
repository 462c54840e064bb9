namespace ActorHa.Site.Tests;

/// <summary>Measurements, which <c>ops/test</c> prints even if their test passes.</summary>
internal static class Figures
{
    public static void Report(string line)
    {
        if (Environment.GetEnvironmentVariable("ACTORHA_REPORT") is { } file) File.AppendAllLines(file, [line]);
    }
}
