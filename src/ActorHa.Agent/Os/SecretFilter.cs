using System.Net;
using System.Text;
using ActorHa.Configuration;
using ActorHa.Core;

namespace ActorHa.Agent.Os;

/// <summary>Removes what a server or a program was given from its answer, which goes into logs, alarms and the history.</summary>
internal sealed class SecretFilter
{
    private const int MaxAnswer = 200;

    /// <summary>Shorter parts of an address, such as "api", are common words.</summary>
    private const int ShortestPart = 4;

    /// <summary>The same for an argument that is not known to be a secret.</summary>
    private const int ShortestArgument = 6;

    private readonly List<string> _hidden = [];

    /// <summary>Hides a text and each of its parts: a server may repeat only the path of an address, or a token without "Bearer".</summary>
    public void Hide(string text)
    {
        var parts = text.Split(['/', '?', '&', '=', ':', ' '], StringSplitOptions.TrimEntries).Where(part => part.Length >= ShortestPart);
        foreach (var part in parts.Append(text).Where(part => part.Length > 1))
        {
            _hidden.AddRange([part, Uri.EscapeDataString(part), Uri.UnescapeDataString(part), WebUtility.HtmlEncode(part)]);
            _hidden.Add(Convert.ToBase64String(Encoding.UTF8.GetBytes(part)));
        }
    }

    /// <summary>Hides a command's arguments, except options, paths and addresses. Only the program knows what follows <c>-p</c>.</summary>
    public void HideArguments(string[] words)
    {
        foreach (var secret in SecretOptions.InCommand(words)) Hide(secret.Value);
        _hidden.AddRange(words.Where(word => word is { Length: >= ShortestArgument } and not ['-' or '/', ..] && !IsAddress(word)));
    }

    /// <summary>An answer as one short line without secrets.</summary>
    public string Clean(string answer)
    {
        foreach (var secret in _hidden.OrderByDescending(secret => secret.Length))
            answer = answer.Replace(secret, "***", StringComparison.OrdinalIgnoreCase);
        // Cut before the blanks are collapsed: the end of a partly read answer may be the beginning of a secret.
        return string.Join(' ', PlainText.Short(answer, MaxAnswer).Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>The parser also takes a plain number for an address.</summary>
    private static bool IsAddress(string word) => word.ContainsAny('.', ':') && IPAddress.TryParse(word, out _);
}
