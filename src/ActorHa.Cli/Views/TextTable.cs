namespace ActorHa.Cli.Views;

/// <summary>Columns of plain text with one line for each row, for lists that may be long and are often searched with grep.</summary>
internal static class TextTable
{
    /// <summary>One very long name does not widen its column for all.</summary>
    private const int MaxWidth = 32;

    public static List<string> Lines(IReadOnlyList<string[]> rows)
    {
        var cells = rows.Select(row => Array.ConvertAll(row, Terminal.Plain)).ToList();
        var widths = cells[0].Select((_, column) => Math.Min(MaxWidth, cells.Max(row => row[column].Length))).ToList();
        return cells.ConvertAll(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }
}
