using Microsoft.AspNetCore.Http;

namespace ActorHa.Agent.Api;

/// <summary>
/// Limits the size of requests. An oversized body is still read to its end, because a client that is cut off while writing sees no
/// answer.
/// </summary>
internal static class RequestBody
{
    /// <summary>Beyond this size, the server closes the connection without reading on.</summary>
    public const int MaxDrainedBytes = 64 << 20;

    private const int MaxBytes = 1 << 20;

    /// <summary>Reads the whole body into memory.</summary>
    /// <exception cref="BadHttpRequestException">The body is too large, or broken.</exception>
    public static async Task<Stream> ReadAsync(Stream body)
    {
        var (kept, piece) = (new MemoryStream(), new byte[4096]);
        while (await body.ReadAsync(piece) is > 0 and var length)
        {
            if (kept.Length <= MaxBytes) kept.Write(piece, 0, length);
        }
        kept.Position = 0;
        return kept.Length <= MaxBytes ? kept : throw new BadHttpRequestException("too large", StatusCodes.Status413PayloadTooLarge);
    }

    /// <summary>The message for a refused request. Kestrel's own would name <see cref="MaxDrainedBytes"/> as the limit.</summary>
    public static string Why(BadHttpRequestException refusal) => refusal.StatusCode == StatusCodes.Status413PayloadTooLarge
        ? $"a request may have {MaxBytes} bytes at most"
        : refusal.Message;
}
