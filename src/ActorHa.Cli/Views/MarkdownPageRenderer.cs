using System.Globalization;
using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Syntax;

namespace ActorHa.Cli.Views;

/// <summary>Renders a Markdown page as plain text for a terminal. Commands are not wrapped, so that they can be copied.</summary>
internal sealed class MarkdownPageRenderer
{
    /// <summary>Longer lines are hard to read.</summary>
    private const int MaxWidth = 100;

    /// <summary>The widest first column of a table that leaves room for the other columns beside it.</summary>
    private const int MaxFirstColumn = 22;

    private static readonly MarkdownPipeline Rules = new MarkdownPipelineBuilder().UsePipeTables().Build();
    private readonly List<string> _lines = [];
    private readonly string _path;
    private readonly int _width;

    private MarkdownPageRenderer(string path, int width) => (_path, _width) = (path, Math.Min(width, MaxWidth));

    /// <summary>Renders a page, and returns its lines.</summary>
    /// <param name="path">One of the <see cref="ManualPages"/>.</param>
    /// <param name="width">Columns of the terminal.</param>
    public static IReadOnlyList<string> Of(string path, int width)
    {
        var page = new MarkdownPageRenderer(path, width);
        page.Write(Markdown.Parse(ManualPages.Read(path), Rules), "", isTight: false);
        return page._lines;
    }

    private void Write(ContainerBlock blocks, string indent, bool isTight)
    {
        foreach (var block in blocks)
        {
            if (_lines.Count > 0 && !isTight) _lines.Add("");
            Write(block, indent);
        }
    }

    private void Write(Block block, string indent)
    {
        switch (block)
        {
            case Table table:
                Write(table, indent);
                break;
            case ListBlock list:
                Write(list, indent);
                break;
            case QuoteBlock quote:
                // A quote lists an alarm's messages, one on each line, with placeholders in angle brackets.
                foreach (var text in quote.OfType<LeafBlock>())
                    foreach (var line in MarkdownText.OfQuote(text.Inline, _path).Split('\n')) Wrap(line, $"{indent}  ", $"{indent}    ");
                break;
            case CodeBlock code:
                _lines.AddRange(code.Lines.ToString().TrimEnd().Split('\n').Select(l => $"{indent}    {l.TrimEnd('\r')}"));
                break;
            case LeafBlock text:
                Wrap(MarkdownText.Of(text.Inline, _path), indent, indent);
                break;
        }
    }

    private void Write(ListBlock list, string indent)
    {
        var number = int.TryParse(list.OrderedStart, CultureInfo.InvariantCulture, out var first) ? first : 1;
        foreach (var item in list.OfType<ListItemBlock>())
        {
            var mark = list.IsOrdered ? string.Create(CultureInfo.InvariantCulture, $"{number++}. ") : "- ";
            var before = _lines.Count;
            Write(item, indent + new string(' ', mark.Length), isTight: true);
            if (_lines.Count > before) _lines[before] = indent + mark + _lines[before][(indent.Length + mark.Length)..];
        }
    }

    /// <summary>Prints the cells side by side if the first column is narrow, and otherwise below each other.</summary>
    private void Write(Table table, string indent)
    {
        var rows = table.OfType<TableRow>().Select(r => (r.IsHeader, Cells: r.OfType<TableCell>().Select(TextOf).ToList())).ToList();
        var left = rows.Max(r => r.Cells[0].Length);
        foreach (var (isHeader, cells) in rows)
        {
            var (first, others) = (cells[0], string.Join("; ", cells.Skip(1)));
            if (isHeader) (first, others) = (first.ToUpperInvariant(), others.ToUpperInvariant());
            if (left <= MaxFirstColumn)
            {
                var column = first.Replace(' ', MarkdownText.Joined).PadRight(left + 1, MarkdownText.Joined);
                Wrap($"{column} {others}", indent, indent + new string(' ', left + 2));
                continue;
            }
            Wrap(first, indent, indent);
            Wrap(others, $"{indent}    ", $"{indent}    ");
        }
    }

    private string TextOf(TableCell cell) => string.Join(' ', cell.OfType<LeafBlock>().Select(b => MarkdownText.Of(b.Inline, _path)));

    /// <summary>Wraps text at the page's width.</summary>
    private void Wrap(string text, string first, string others)
    {
        var line = first;
        var isEmpty = true;
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!isEmpty && line.Length + 1 + word.Length > _width)
            {
                Add(line);
                (line, isEmpty) = (others, true);
            }
            line += isEmpty ? word : $" {word}";
            isEmpty = false;
        }
        Add(line);
    }

    private void Add(string line) => _lines.Add(line.Replace(MarkdownText.Joined, ' ').TrimEnd());
}
