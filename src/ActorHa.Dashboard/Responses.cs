using System.Text;
using Microsoft.AspNetCore.Http;

namespace ActorHa.Dashboard;

/// <summary>Writes the answers of all routes.</summary>
internal static class Responses
{
    public const string Html = "text/html; charset=utf-8", Text = "text/plain; charset=utf-8";

    public static readonly TimeSpan ContentTimeout = TimeSpan.FromSeconds(10);

    public static Task SendAsync(HttpContext context, int status, string text) =>
        SendAsync(context, status, Text, Encoding.UTF8.GetBytes(text + "\n"));

    public static async Task SendAsync(HttpContext context, string type, Task<byte[]> body) =>
        await SendAsync(context, 200, type, await body.WaitAsync(ContentTimeout));

    /// <summary>Writes the body in pieces, because Kestrel buffers all that it is given, even for a client that does not read.</summary>
    public static async Task SendAsync(HttpContext context, int status, string type, byte[] body)
    {
        const int piece = 8 << 10;
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, type, body.Length);
        for (var sent = 0; sent < body.Length; sent += piece)
            await response.Body.WriteAsync(body.AsMemory(sent, Math.Min(piece, body.Length - sent)), context.RequestAborted);
    }
}
