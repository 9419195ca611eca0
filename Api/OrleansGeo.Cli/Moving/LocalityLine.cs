using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Moving;

/// <summary>A line of a <see cref="LocalityFile"/>.</summary>
/// <param name="Number">Its number, from 1.</param>
/// <param name="Table">The table with its schema.</param>
/// <param name="Locality">What follows <c>LOCALITY</c>, up to any <c>FOLLOWS</c>.</param>
/// <param name="Parent">The table that it follows, with its schema; or null.</param>
/// <param name="Columns">The columns that name the parent, separated by commas.</param>
internal sealed record LocalityLine(int Number, string Table, string Locality, string? Parent = null, string Columns = "")
{
    public const string ByRow = "REGIONAL BY ROW";
    public const string ByRule = $"{ByRow} AS ";

    // SCHEMA . TABLE REGIONAL BY ROW
    private const int ByRowWords = 6;

    /// <summary>The whole locality.</summary>
    public string Text => Parent is null ? Locality : $"{Locality} FOLLOWS {Parent} ({Columns})";

    public bool IsByRow => Locality == ByRow || HasRule;

    /// <summary>True if the values of the table choose the regions of its rows.</summary>
    public bool HasRule => Locality.StartsWith(ByRule, StringComparison.Ordinal);

    /// <summary>Reads a line; null if it has only a comment, or nothing.</summary>
    public static LocalityLine? Parse(string path, int number, string line)
    {
        var pieces = PiecesOf(line);
        if (pieces is [])
        {
            return null;
        }

        var words = pieces.ConvertAll(piece => line[piece.Start..piece.End]);
        if (words is not [_, ".", _, var kind, ..] || kind.ToUpperInvariant() is not ("GLOBAL" or "REGIONAL") || words.Contains(";")
            || pieces[^1].Kind == SqlPieceKind.Unclosed || line.Contains('\0', StringComparison.Ordinal))
        {
            throw Mistake(path, number, "write SCHEMA.TABLE and a locality, such as 'public.prices GLOBAL', without a semicolon");
        }

        // Keywords are single words here, so that the rule for regions is found in any spelling.
        var end = FindFollows(words);
        var locality = end == ByRowWords && Has(words, ByRow) ? ByRow
            : end > ByRowWords + 1 && Has(words, $"{ByRow} AS") ? ByRule + line[pieces[ByRowWords + 1].Start..pieces[end - 1].End]
            : line[pieces[3].Start..pieces[end - 1].End];
        var parsed = new LocalityLine(number, string.Concat(words[..3]), locality);
        if (end == words.Count)
        {
            return parsed;
        }

        if (!parsed.IsByRow || end > ByRowWords + 2)
        {
            throw Mistake(
                path, number,
                $"the rows of {parsed.Table} get the region of their parent, so write {ByRow} before FOLLOWS, without a region or CASE");
        }

        return parsed.Following(words[0], words[(end + 1)..]) ?? throw Mistake(
            path, number, "after FOLLOWS, write the parent and the columns that have its primary key, as in 'FOLLOWS tenants (tenant_id)'");
    }

    /// <summary>Returns the error for a wrong line.</summary>
    public static CommandFailedException Mistake(string path, int number, string message) =>
        CommandFailedException.Usage($"{path}, line {number}: {message}");

    // Returns the number of words if there is no such clause. A region or a column, also one within CASE, may have that name.
    private static int FindFollows(List<string> words)
    {
        var first = Has(words, $"{ByRow} AS CASE") ? words.FindLastIndex(static word => Is(word, "END")) : 0;
        return Enumerable.Range(0, words.Count).Skip(Math.Max(first, 4))
            .FirstOrDefault(i => Is(words[i], "FOLLOWS") && !Is(words[i - 1], "AS") && !Is(words[i - 1], "IN"), words.Count);
    }

    private static bool Has(List<string> words, string keywords) =>
        $"{string.Join(' ', words[3..])} ".StartsWith($"{keywords} ", StringComparison.OrdinalIgnoreCase);

    private static bool Is(string word, string keyword) => word.Equals(keyword, StringComparison.OrdinalIgnoreCase);

    private static bool IsName(string word) => word[0] is '"' or '_' or > '\x7F' || char.IsAsciiLetter(word[0]);

    private static List<SqlPiece> PiecesOf(string line)
    {
        var pieces = new List<SqlPiece>();
        for (var piece = SqlPiece.Read(line, 0); piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(line, piece.End))
        {
            pieces.Add(piece);
        }

        return pieces;
    }

    // A parent without a schema is in that of its follower. Returns null if the words have another form.
    private LocalityLine? Following(string schema, List<string> words) =>
        (words is [_, ".", ..] ? words : [schema, ".", .. words]) is [var ofParent, ".", var parent, "(", .. var list, ")"]
        && IsName(ofParent) && IsName(parent) && list.Count % 2 == 1
        && list.Index().All(static one => one.Index % 2 == 0 ? IsName(one.Item) : one.Item == ",")
            ? this with { Parent = $"{ofParent}.{parent}", Columns = string.Join(", ", list.Where(IsName)) }
            : null;
}
