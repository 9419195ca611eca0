using System.Text;
using OrleansGeo.Cli.Moving.Source;
using OrleansGeo.Sql;

namespace OrleansGeo.Cli.Moving;

/// <summary>The localities of tables. Each line has a table and what follows <c>LOCALITY</c>, with comments of SQL.</summary>
internal sealed class LocalityFile(string path, ImmutableSortedDictionary<string, LocalityLine> localities)
{
    /// <summary>The content without its comments, in the order of the tables.</summary>
    public ImmutableArray<string> Lines =>
        [.. localities.Values.Select(static line => $"{line.Table} {line.Text}").Order(StringComparer.Ordinal)];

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
        var localities = ImmutableSortedDictionary.CreateBuilder<string, LocalityLine>(StringComparer.Ordinal);
        foreach (var line in lines.Select((text, index) => LocalityLine.Parse(path, index + 1, text)).OfType<LocalityLine>())
        {
            if (!localities.TryAdd(line.Table, line))
            {
                throw LocalityLine.Mistake(path, line.Number, $"an earlier line has {line.Table} too");
            }
        }

        var file = new LocalityFile(path, localities.ToImmutable());
        foreach (var line in localities.Values.OrderBy(static line => line.Number))
        {
            file.CheckParent(line);
        }

        return file;
    }

    /// <summary>Adds a locality to a <c>CREATE TABLE</c> of pg_dump. A rule with <c>CASE</c> becomes a hidden column.</summary>
    public static string AddTo(string creation, string locality)
    {
        const string ByRule = LocalityLine.ByRule;
        var first = locality.StartsWith(ByRule, StringComparison.Ordinal) ? SqlPiece.Read(locality, ByRule.Length) : default;
        if (!locality[first.Start..first.End].Equals("CASE", StringComparison.OrdinalIgnoreCase))
        {
            return $"{creation} LOCALITY {locality}";
        }

        // The parenthesis after the columns is the last one that begins a line. A hidden column at the end changes no position.
        var column = $",\n    crdb_region crdb_internal_region NOT VISIBLE AS ({locality[first.Start..]}) STORED";
        return $"{creation.Insert(creation.LastIndexOf("\n)", StringComparison.Ordinal), column)} LOCALITY {ByRule}crdb_region";
    }

    /// <summary>Returns the line of a table; null if the file has none.</summary>
    public LocalityLine? Of(SourceTable table) => localities.GetValueOrDefault(table.Name);

    /// <summary>Returns the lines with <c>FOLLOWS</c>. Each comes after that of its parent.</summary>
    public IEnumerable<LocalityLine> ListFollowers() =>
        localities.Values.Where(static line => line.Parent is not null).OrderBy(line => AncestorsOf(line).Count());

    /// <summary>Returns the lines of the parent of a table, of its parent, and so on.</summary>
    public IEnumerable<LocalityLine> AncestorsOf(LocalityLine line)
    {
        // The limit ends a cycle.
        for (var left = localities.Count; left > 0 && line.Parent is { } name && localities.TryGetValue(name, out var parent); left--)
        {
            yield return line = parent;
        }
    }

    /// <summary>Fails if the file names another table than these.</summary>
    public void CheckNames(IEnumerable<SourceTable> tables)
    {
        if (localities.Keys.Except(tables.Select(static table => table.Name), StringComparer.Ordinal).ToList() is [_, ..] unknown)
        {
            throw CommandFailedException.Usage($"{path} names tables that the source does not have: {AmountText.Some(unknown)}");
        }
    }

    private void CheckParent(LocalityLine line)
    {
        if (line.Parent is { } parent && localities.GetValueOrDefault(parent) is not { IsByRow: true })
        {
            throw LocalityLine.Mistake(
                path, line.Number, $"{line.Table} follows {parent}, so that table needs a line with {LocalityLine.ByRow}");
        }

        if (AncestorsOf(line).Contains(line))
        {
            var cycle = AncestorsOf(line).TakeWhile(other => other != line).Prepend(line).Append(line).Select(static one => one.Table);
            throw LocalityLine.Mistake(
                path, line.Number, $"a table cannot follow itself: {string.Join(" follows ", cycle)}. Remove one FOLLOWS");
        }
    }
}
