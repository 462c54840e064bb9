using Microsoft.AspNetCore.Http;

namespace ActorHa.Agent.Api;

/// <summary>How large a request may be. A larger one is heard out: who still writes when the server hangs up sees no answer.</summary>
internal static class RequestBody
{
    /// <summary>Beyond this the server hangs up all the same.</summary>
    public const int MostHeardOut = 64 << 20;

    private const int MostBytes = 1 << 20;

    /// <summary>Reads to the end, and gives what came.</summary>
    /// <exception cref="BadHttpRequestException">It is too large, or broken.</exception>
    public static async Task<Stream> ReadAsync(Stream body)
    {
        var (kept, piece) = (new MemoryStream(), new byte[4096]);
        while (await body.ReadAsync(piece) is > 0 and var length)
        {
            if (kept.Length <= MostBytes) kept.Write(piece, 0, length);
        }
        kept.Position = 0;
        return kept.Length <= MostBytes ? kept : throw new BadHttpRequestException("too large", StatusCodes.Status413PayloadTooLarge);
    }

    /// <summary>Why it was refused. The server's own words would name <see cref="MostHeardOut"/> as the limit.</summary>
    public static string Why(BadHttpRequestException refusal) => refusal.StatusCode == StatusCodes.Status413PayloadTooLarge
        ? $"a request may have {MostBytes} bytes at most"
        : refusal.Message;
}
