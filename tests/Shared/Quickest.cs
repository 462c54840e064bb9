namespace ActorHa.Testing;

/// <summary>
/// Bounds on time that hold while other programs keep the processors and the disk busy: the quickest of 50 tries counts. What is slow by
/// its making is slow each time.
/// </summary>
internal static class Quickest
{
    /// <param name="seconds">How long a try took.</param>
    /// <param name="most">What the quickest may take, in seconds.</param>
    public static async Task OfManyAsync(Func<Task<double>> seconds, double most)
    {
        var quickest = double.PositiveInfinity;
        for (var i = 0; i < 50 && quickest > most; i++) quickest = Math.Min(quickest, await seconds());
        Assert.InRange(quickest, 0, most);
    }
}
