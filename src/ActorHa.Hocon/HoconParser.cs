namespace ActorHa.Hocon;

/// <summary>
/// Text → raw tree. After an error it goes on behind the line or the closing bracket, so that one run shows all errors.
/// Every step consumes at least one character or leaves its loop; depth, includes and errors are bounded.
/// </summary>
internal sealed class HoconParser(HoconSources sources, ErrorList errors)
{
    private readonly List<string> _includes = [];
    private readonly List<string> _path = [];
    private HoconScanner _scanner = new("", "");
    private string _file = "";
    private int _fileCount;
    private long _characters;
    private bool _isOverLimit;
    private int _dottedDepth;
    private int _listDepth;

    /// <summary>The keys that one file sets twice.</summary>
    public List<HoconTwice> Twice { get; } = [];

    /// <summary>Collects where each key outside of lists stands in the text; null = nobody asks.</summary>
    public List<KeySpan>? Spans { get; init; }

    /// <summary>Whether any file was included.</summary>
    public bool Included { get; private set; }

    private string Key => string.Join('.', _path);

    public RawObject ReadFile(string text, string name)
    {
        var (outerScan, outerFile) = (_scanner, _file);
        (_scanner, _file) = (new HoconScanner(text, name), name);
        _includes.Add(Identity(name));
        _characters += text.Length;
        try
        {
            var root = new RawObject(_scanner.Here);
            if (text.Length > HoconLimits.Characters)
            {
                errors.Add(_scanner.Here, "", $"{text.Length} characters", $"at most {HoconLimits.Characters}");
                return root;
            }
            _scanner.SkipLines();
            var braces = _scanner.Take('{');
            Members(root, braces, 1);
            if (!braces) return root;
            _scanner.SkipLines();
            if (!_scanner.End) Wrong("the end of the file after the closing '}'");
            return root;
        }
        finally
        {
            _includes.RemoveAt(_includes.Count - 1);
            (_scanner, _file) = (outerScan, outerFile);
        }
    }

    private void Members(RawObject into, bool braces, int depth)
    {
        var opened = _scanner.Here;
        while (!errors.Full)
        {
            _scanner.SkipLines();
            if (_scanner.End)
            {
                if (braces) Wrong($"'}}' for the '{{' of line {opened.Line}");
                return;
            }
            if (braces && _scanner.Take('}')) return;
            if (Member(into, depth) && MemberEnds(braces ? '}' : '\0')) continue;
            Recover('}', braces);
        }
    }

    // After a member or an item: a comma, a line end or the closing bracket.
    private bool MemberEnds(char closing)
    {
        if (_scanner.SkipLines())
        {
            _scanner.Take(',');
            return true;
        }
        if (_scanner.Take(',') || _scanner.End || (closing != '\0' && _scanner.Current == closing)) return true;
        return Wrong($"a comma, the end of the line{(closing != '\0' ? $" or '{closing}'" : "")}", _scanner.Current switch
        {
            '"' or '$' or '{' or '[' => "values side by side are not joined: put the whole into quotes",
            // An address with its port, a URL, a mail address.
            ':' or '@' or '&' or '?' or '*' or '!' or '\\' => $"a text with {_scanner.Current} in it stands in quotes",
            _ => "",
        });
    }

    private bool Member(RawObject into, int depth)
    {
        if (IncludeFollows()) return Include(into);
        var (origin, start) = (_scanner.Here, _scanner.Offset);
        if (KeyPath() is not { } keys) return false;
        _path.AddRange(keys);
        if (keys.Count > 1) _dottedDepth++;
        try
        {
            _scanner.SkipBlanks();
            if (_scanner.Current == '+' && _scanner.At(1) == '=') return Wrong("'='", "'+=' is not supported: write the whole list");
            if (_scanner.Current != '{')
            {
                if (!_scanner.Take('=') && !_scanner.Take(':')) return Wrong("'=', ':' or '{' after the key");
                _scanner.SkipLines();
            }
            if (depth + keys.Count > HoconLimits.Depth) return TooDeep();
            var valueStart = _scanner.Offset;
            if (Value(depth + keys.Count) is not { } value) return false;
            if (_listDepth == 0) Spans?.Add(new([.. _path], start, valueStart, _scanner.Offset));
            for (var i = keys.Count - 1; i > 0; i--)
            {
                var around = new RawObject(origin);
                around.Add(keys[i], new(origin, value));
                value = around;
            }
            into.Add(keys[0], new(origin, value, Plain: _dottedDepth == 0), Twice, () => Key);
            return true;
        }
        finally
        {
            if (keys.Count > 1) _dottedDepth--;
            _path.RemoveRange(_path.Count - keys.Count, keys.Count);
        }
    }

    private List<string>? KeyPath()
    {
        var keys = new List<string>();
        do
        {
            if (_scanner.Current == '"')
            {
                var origin = _scanner.Here;
                var quoted = _scanner.TakeQuoted(out var problem);
                if (quoted is null)
                {
                    errors.Add(origin, Key, problem, "a key");
                    return null;
                }
                keys.Add(quoted);
            }
            else
            {
                var plain = _scanner.TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
                if (plain.Length == 0)
                {
                    Wrong("a key", "keys are letters, digits, - and _; anything else in quotes");
                    return null;
                }
                keys.Add(plain);
            }
            if (keys[^1].Length > HoconLimits.Key)
            {
                errors.Add(_scanner.Here, Key, $"a key of {keys[^1].Length} characters", $"at most {HoconLimits.Key}");
                return null;
            }
            if (keys.Count > HoconLimits.Depth)
            {
                TooDeep();
                return null;
            }
        }
        while (_scanner.Take('.'));
        return keys;
    }

    private RawHoconValue? Value(int depth)
    {
        var origin = _scanner.Here;
        if (depth > HoconLimits.Depth)
        {
            TooDeep();
            return null;
        }
        switch (_scanner.Current)
        {
            case '{':
                _scanner.Next();
                var child = new RawObject(origin);
                Members(child, true, depth + 1);
                return child;
            case '[':
                _scanner.Next();
                _listDepth++;
                var list = List(origin, depth);
                _listDepth--;
                return list;
            case '"' when _scanner.At(1) == '"' && _scanner.At(2) == '"':
                if (_scanner.TakeTripleQuoted() is { } lines) return new RawScalar(origin, lines, true);
                errors.Add(origin, Key, "a text whose closing \"\"\" is missing", "a text between triple quotes");
                return null;
            case '"':
                if (_scanner.TakeQuoted(out var problem) is { } quoted) return new RawScalar(origin, quoted, true);
                errors.Add(origin, Key, problem, "a quoted text on one line");
                return null;
            case '$':
                return Reference(origin);
        }
        if (OtherQuotes.Contains(_scanner.Current))
        {
            errors.Add(_scanner.Here, Key, $"{_scanner.Current}", "\"", "texts stand in plain double quotes");
            return null;
        }
        var text = _scanner.TakeWhile(c => !ForbiddenUnquoted.Contains(c) && !char.IsControl(c)).TrimEnd();
        switch (text)
        {
            case "":
                Wrong("a value");
                return null;
            case "null":
                errors.Add(origin, Key, "null", "a value", "null is not supported: leave the key out");
                return null;
            default:
                return new RawScalar(origin, text, false);
        }
    }

    // HOCON forbids these outside quotes.
    private const string ForbiddenUnquoted = "$\"{}[]:=,+#`^?!@*&\\";

    // Quotation marks that get pasted from word processors, web pages and shells.
    private const string OtherQuotes = "'\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb";

    private RawList List(Origin origin, int depth)
    {
        var list = new RawList(origin, []);
        while (!errors.Full)
        {
            _scanner.SkipLines();
            if (_scanner.Take(']')) return list;
            if (_scanner.End)
            {
                Wrong($"']' for the '[' of line {origin.Line}");
                return list;
            }
            var item = Value(depth + 1);
            if (item is not null) list.Items.Add(item);
            if (item is null || !MemberEnds(']')) Recover(']', true);
        }
        return list;
    }

    private RawReference? Reference(Origin origin)
    {
        _scanner.Next();
        if (!_scanner.Take('{'))
        {
            errors.Add(origin, Key, "'$'", "${path} or ${?NAME}", "a text with $ in it must be quoted");
            return null;
        }
        var optional = _scanner.Take('?');
        if (KeyPath() is not { } keys) return null;
        if (_scanner.Take('}')) return new(origin, [.. keys], optional);
        Wrong("'}' after the path");
        return null;
    }

    private bool IncludeFollows()
    {
        const string word = "include";
        for (var i = 0; i < word.Length; i++)
            if (_scanner.At(i) != word[i]) return false;
        var next = word.Length;
        while (_scanner.At(next) is ' ' or '\t') next++;
        return next > word.Length && (_scanner.At(next) is '"' or '/' or '.' || char.IsAsciiLetterOrDigit(_scanner.At(next)));
    }

    private bool Include(RawObject into)
    {
        var origin = _scanner.Here;
        _scanner.TakeWord("include");
        _scanner.SkipBlanks();
        if (_scanner.Current != '"') return Wrong("include \"file\"", "only files are included, by their path in quotes");
        if (_scanner.TakeQuoted(out var problem) is not { } name)
        {
            errors.Add(origin, Key, problem, "include \"file\"");
            return false;
        }
        Included = true;
        bool Refuse(string found, string expected, string why = "")
        {
            errors.Add(origin, Key, found.Length > 300 ? $"{found[..300]}…" : found, expected, why);
            return true; // the line itself was read
        }
        if (!sources.Includes) return Refuse($"include \"{name}\"", "a text that stands for itself", "all members must read the same");
        if (_includes.Count > HoconLimits.Includes)
            return Refuse($"{_includes.Count} files inside each other", $"at most {HoconLimits.Includes}");
        if (name.Contains('\0') || name.Length == 0) return Refuse("no path", "include \"file\"");
        // Report an exceeded limit only once, because nested includes multiply.
        if (_isOverLimit) return true;
        _isOverLimit = ++_fileCount > HoconLimits.Files;
        if (_isOverLimit)
            return Refuse($"include \"{name}\", with which {_fileCount} files are read", $"at most {HoconLimits.Files} in all");
        var target = Path.Combine(Path.GetDirectoryName(_file) ?? "", name);
        if (_includes.Contains(Identity(target)))
            return Refuse($"include \"{name}\", which is being read already", "files that do not include each other");
        try
        {
            var text = sources.ReadFile(target);
            _isOverLimit = _characters + text.Length > HoconLimits.AllCharacters;
            if (_isOverLimit)
                return Refuse(
                    $"include \"{name}\", with which all files have {_characters + text.Length} characters",
                    $"at most {HoconLimits.AllCharacters} in all");
            var included = ReadFile(text, target);
            foreach (var (key, field) in included.Fields) into.Add(key, field);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Refuse($"include \"{name}\", which cannot be read: {e.Message.TrimEnd('.')}", "a readable file");
        }
    }

    private static string Identity(string name)
    {
        try
        {
            return Path.GetFullPath(name);
        }
        catch (Exception e) when (e is ArgumentException or IOException or NotSupportedException)
        {
            return name;
        }
    }

    private bool TooDeep() => Wrong($"at most {HoconLimits.Depth} objects and lists inside each other");

    private bool Wrong(string expected, string why = "")
    {
        errors.Add(_scanner.Here, Key, _scanner.Describe(), expected, why);
        return false;
    }

    // Goes on at the end of the line or at the closing bracket of what is being read, past what was opened meanwhile.
    private void Recover(char closing, bool stopAtClosing)
    {
        var inside = 0;
        for (; !_scanner.LineEnd || inside > 0; _scanner.Next())
        {
            if (_scanner.End) return;
            if (_scanner.Current is '{' or '[') inside++;
            if (_scanner.Current is not ('}' or ']')) continue;
            if (inside > 0) inside--;
            else if (stopAtClosing && _scanner.Current == closing) return;
        }
    }
}
