namespace ActorHa.Drivers.Hypervisors.Migration;

/// <summary>
/// Resumes a guest on the target without waiting for the journal, over a second connection of the tunnel. The source asks whether the copy
/// is complete, ends its own process, and only then lets the target resume (rule 22). Each message is one byte.
/// </summary>
internal static class DirectResumeProtocol
{
    private const byte IsComplete = 1, Resume = 2;

    /// <summary>If an answer takes longer, the hand-over in the journal goes ahead.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromMilliseconds(200);

    /// <summary>The source's side. Returns whether the source has given the guest up.</summary>
    /// <param name="connection">The connection to the target.</param>
    /// <param name="giveUp">Makes sure that the guest never runs here again; false = it may have run since the copy.</param>
    internal static async Task<bool> AskAsync(Task<Stream> connection, Func<bool> giveUp)
    {
        if (!await AskAsync(connection, IsComplete) || !giveUp()) return false;
        await AskAsync(connection, Resume);
        return true;
    }

    /// <summary>The target's side: confirms that the copy is complete, and resumes the guest on request.</summary>
    /// <param name="connection">The connection from the source.</param>
    /// <param name="isComplete">Waits a while for the whole guest.</param>
    /// <param name="resume">Resumes the guest.</param>
    /// <param name="cancel">The migration is over.</param>
    internal static async Task ServeAsync(Stream connection, Func<Task<bool>> isComplete, Func<Task> resume, CancellationToken cancel)
    {
        if (await ReadAsync(connection, cancel) != IsComplete || !await isComplete()) return;
        await connection.WriteAsync(new[] { IsComplete }, cancel);
        if (await ReadAsync(connection, cancel) != Resume) return;
        await resume();
        await connection.WriteAsync(new[] { Resume }, cancel);
    }

    private static async Task<bool> AskAsync(Task<Stream> connection, byte question)
    {
        using var limit = new CancellationTokenSource(AnswerWithin);
        try
        {
            var stream = await connection.WaitAsync(limit.Token);
            await stream.WriteAsync(new[] { question }, limit.Token);
            return await ReadAsync(stream, limit.Token) == question;
        }
        catch (Exception e) when (MigrationTunnel.IsBroken(e))
        {
            return false;
        }
    }

    private static async Task<int> ReadAsync(Stream connection, CancellationToken cancel)
    {
        var one = new byte[1];
        return await connection.ReadAsync(one, cancel) == 1 ? one[0] : -1;
    }
}
