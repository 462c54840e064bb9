using System.Globalization;
using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Syntax;

namespace ActorHa.Cli.Views;

/// <summary>
/// A page of the manual as people read it in a terminal: blanks and line ends in place of its marks. Commands stay whole, to be copied.
/// </summary>
internal sealed class PlainPage
{
    /// <summary>Wider is hard to read.</summary>
    private const int Widest = 100;

    /// <summary>Up to this the first column of a table leaves room for the second one beside it.</summary>
    private const int Beside = 22;

    private static readonly MarkdownPipeline Rules = new MarkdownPipelineBuilder().UsePipeTables().Build();
    private readonly List<string> lines = [];
    private readonly int width;

    private PlainPage(int width) => this.width = Math.Min(width, Widest);

    /// <summary>Its lines.</summary>
    /// <param name="markdown">The page as it is written.</param>
    /// <param name="width">Columns of the terminal.</param>
    public static IReadOnlyList<string> Of(string markdown, int width)
    {
        var page = new PlainPage(width);
        page.Write(Markdown.Parse(markdown, Rules), "", isTight: false);
        return page.lines;
    }

    private void Write(ContainerBlock blocks, string indent, bool isTight)
    {
        foreach (var block in blocks)
        {
            if (lines.Count > 0 && !isTight) lines.Add("");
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
                // What an alarm says: each line is one, and what differs from time to time stands in brackets.
                foreach (var text in quote.OfType<LeafBlock>())
                    foreach (var line in MarkdownText.OfQuote(text.Inline).Split('\n')) Wrap(line, $"{indent}  ", $"{indent}    ");
                break;
            case CodeBlock code:
                lines.AddRange(code.Lines.ToString().TrimEnd().Split('\n').Select(l => $"{indent}    {l.TrimEnd('\r')}"));
                break;
            case LeafBlock text:
                Wrap(MarkdownText.Of(text.Inline), indent, indent);
                break;
        }
    }

    private void Write(ListBlock list, string indent)
    {
        var number = int.TryParse(list.OrderedStart, CultureInfo.InvariantCulture, out var first) ? first : 1;
        foreach (var item in list.OfType<ListItemBlock>())
        {
            var mark = list.IsOrdered ? string.Create(CultureInfo.InvariantCulture, $"{number++}. ") : "- ";
            var before = lines.Count;
            Write(item, indent + new string(' ', mark.Length), isTight: true);
            if (lines.Count > before) lines[before] = indent + mark + lines[before][(indent.Length + mark.Length)..];
        }
    }

    /// <summary>Side by side where the first column is narrow; else what is done stands below what it is done for.</summary>
    private void Write(Table table, string indent)
    {
        var rows = table.OfType<TableRow>().Select(r => (r.IsHeader, Cells: r.OfType<TableCell>().Select(TextOf).ToList())).ToList();
        var left = rows.Max(r => r.Cells[0].Length);
        foreach (var (isHeader, cells) in rows)
        {
            var (first, others) = (cells[0], string.Join("; ", cells.Skip(1)));
            if (isHeader) (first, others) = (first.ToUpperInvariant(), others.ToUpperInvariant());
            if (left <= Beside)
            {
                var column = first.Replace(' ', MarkdownText.Joined).PadRight(left + 1, MarkdownText.Joined);
                Wrap($"{column} {others}", indent, indent + new string(' ', left + 2));
                continue;
            }
            Wrap(first, indent, indent);
            Wrap(others, $"{indent}    ", $"{indent}    ");
        }
    }

    private static string TextOf(TableCell cell) => string.Join(' ', cell.OfType<LeafBlock>().Select(b => MarkdownText.Of(b.Inline)));

    /// <summary>Words over as many lines as they take.</summary>
    private void Wrap(string text, string first, string others)
    {
        var line = first;
        var isEmpty = true;
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (!isEmpty && line.Length + 1 + word.Length > width)
            {
                Add(line);
                (line, isEmpty) = (others, true);
            }
            line += isEmpty ? word : $" {word}";
            isEmpty = false;
        }
        Add(line);
    }

    private void Add(string line) => lines.Add(line.Replace(MarkdownText.Joined, ' ').TrimEnd());
}
