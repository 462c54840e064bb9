using System.ComponentModel;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;

namespace ActorHa;

/// <summary>
/// Puts a failure into words for a person. ActorHa's own sentences, and those of the operating system or of a server, are kept. The texts
/// of .NET's exceptions are not. Linked into several projects.
/// </summary>
internal static class FailureText
{
    private const string Internal = "an internal error occurred, which the agent's log shows", NoAnswer = "no answer in time";

    /// <summary>What stands before the reason in an error of OpenSSL.</summary>
    private const string OpenSslReason = "SSL routines::";

    private static readonly string[] Frameworks = ["System", "Microsoft", "Grpc", "Akka"];

    /// <summary>The words for any failure. The caller logs one that <see cref="IsInternal"/>.</summary>
    public static string Of(Exception failure)
    {
        if (IsOurs(failure) || !IsThrownByFramework(failure)) return failure.Message;
        return failure switch
        {
            TimeoutException or OperationCanceledException => NoAnswer,
            HttpRequestException or HttpIOException or AuthenticationException or IOException { InnerException: SocketException } =>
                OfConnection(failure),
            IOException or UnauthorizedAccessException or Win32Exception => failure.Message,
            _ => Internal,
        };
    }

    /// <summary>Whether only the log can say what has failed.</summary>
    public static bool IsInternal(Exception failure) => Of(failure) == Internal;

    /// <summary>The words for a request over the network that got no usable answer.</summary>
    public static string OfConnection(Exception failure) => failure.GetBaseException() switch
    {
        var cause when IsOurs(cause) || cause is SocketException => cause.Message,
        TimeoutException or OperationCanceledException => NoAnswer,
        CryptographicException cause when cause.Message.Split(OpenSslReason) is [_, .., var reason] => $"TLS reports: {reason}",
        AuthenticationException or CryptographicException => "its certificate is not trusted, or it does not speak TLS",
        JsonException or HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } => "its answer is not understood",
        _ => "the connection was lost",
    };

    private static bool IsOurs(Exception failure) =>
        failure.GetType().Namespace?.StartsWith(nameof(ActorHa), StringComparison.Ordinal) == true;

    private static bool IsThrownByFramework(Exception failure) =>
        failure.Source is { } assembly && Array.Exists(Frameworks, name => assembly.StartsWith(name, StringComparison.Ordinal));
}
