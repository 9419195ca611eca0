using System.Text;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Moving;

/// <summary>The localities of tables. Each line has a table and what follows <c>LOCALITY</c>, with comments of SQL.</summary>
internal sealed class LocalityFile(string path, ImmutableSortedDictionary<string, string> localities)
{
    private const string ByRow = "REGIONAL BY ROW AS ";

    /// <summary>The content without its comments, in the order of the tables.</summary>
    public ImmutableArray<string> Lines => [.. localities.Select(static pair => $"{pair.Key} {pair.Value}").Order(StringComparer.Ordinal)];

    /// <summary>Reads a file.</summary>
    public static LocalityFile Read(string path)
    {
        try
        {
            return Parse(path, File.ReadAllLines(path, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true)));
        }
        catch (DecoderFallbackException)
        {
            throw CommandFailedException.Usage($"{path} is not in UTF-8");
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw CommandFailedException.Usage($"the localities cannot be read: {failed.Message}");
        }
    }

    /// <summary>Reads the lines of a file.</summary>
    public static LocalityFile Parse(string path, IEnumerable<string> lines)
    {
        var localities = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var (index, line) in lines.Index())
        {
            var pieces = PiecesOf(line);
            if (pieces is [])
            {
                continue;
            }

            var words = pieces.ConvertAll(piece => line[piece.Start..piece.End]);
            if (words is not [_, ".", _, var kind, ..] || kind.ToUpperInvariant() is not ("GLOBAL" or "REGIONAL") || words.Contains(";")
                || pieces[^1].Kind == SqlPieceKind.Unclosed || line.Contains('\0', StringComparison.Ordinal))
            {
                throw CommandFailedException.Usage(
                    $"{path}, line {index + 1}: write SCHEMA.TABLE and a locality, such as 'public.prices GLOBAL', without a semicolon");
            }

            // The tables are copied and changed in any order, so a row could arrive before its parent.
            if (words.Skip(6).SkipLast(1).Contains("FOLLOWS", StringComparer.OrdinalIgnoreCase))
            {
                throw CommandFailedException.Usage(
                    $"{path}, line {index + 1}: a move cannot use FOLLOWS; add that clause with ALTER TABLE after the move has finished");
            }

            // Keywords are single words here, so that the rule for regions is found in any spelling.
            var isByRow = words.Count > 7 && $"{string.Join(' ', words[3..7])} ".Equals(ByRow, StringComparison.OrdinalIgnoreCase);
            var locality = isByRow ? ByRow + line[pieces[7].Start..pieces[^1].End] : line[pieces[3].Start..pieces[^1].End];
            if (!localities.TryAdd(string.Concat(words[..3]), locality))
            {
                throw CommandFailedException.Usage($"{path}, line {index + 1}: an earlier line has {string.Concat(words[..3])} too");
            }
        }

        return new(path, localities.ToImmutable());
    }

    /// <summary>Adds a locality to a <c>CREATE TABLE</c> of pg_dump. A rule with <c>CASE</c> becomes a hidden column.</summary>
    public static string AddTo(string creation, string locality)
    {
        var first = locality.StartsWith(ByRow, StringComparison.Ordinal) ? SqlPiece.Read(locality, ByRow.Length) : default;
        if (!locality[first.Start..first.End].Equals("CASE", StringComparison.OrdinalIgnoreCase))
        {
            return $"{creation} LOCALITY {locality}";
        }

        // The parenthesis after the columns is the last one that begins a line. A hidden column at the end changes no position.
        var column = $",\n    crdb_region crdb_internal_region NOT VISIBLE AS ({locality[first.Start..]}) STORED";
        return $"{creation.Insert(creation.LastIndexOf("\n)", StringComparison.Ordinal), column)} LOCALITY {ByRow}crdb_region";
    }

    /// <summary>Returns the locality of a table; null if the file has none.</summary>
    public string? Of(SourceTable table) => localities.GetValueOrDefault(table.Name);

    /// <summary>Returns whether the values of a table choose the regions of its rows.</summary>
    public bool HasRuleFor(SourceTable table) => Of(table)?.StartsWith(ByRow, StringComparison.Ordinal) == true;

    /// <summary>Fails if the file names another table than these.</summary>
    public void CheckNames(IEnumerable<SourceTable> tables)
    {
        if (localities.Keys.Except(tables.Select(static table => table.Name), StringComparer.Ordinal).ToList() is [_, ..] unknown)
        {
            throw CommandFailedException.Usage($"{path} names tables that the source does not have: {AmountText.Some(unknown)}");
        }
    }

    private static List<SqlPiece> PiecesOf(string line)
    {
        var pieces = new List<SqlPiece>();
        for (var piece = SqlPiece.Read(line, 0); piece.Kind != SqlPieceKind.End; piece = SqlPiece.Read(line, piece.End))
        {
            pieces.Add(piece);
        }

        return pieces;
    }
}
