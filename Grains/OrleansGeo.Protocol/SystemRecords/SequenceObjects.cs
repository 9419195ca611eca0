using OrleansGeo.Expressions;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Protocol;

/// <summary>
/// The sequences of CREATE SEQUENCE. Each is a table without rows, whose only column has the counter. Columns of other tables refer to it
/// by its stored name, as their default and as its owner. See docs/adr/0055. Pure.
/// </summary>
internal static class SequenceObjects
{
    private const string DefaultStart = "nextval('";
    private const string DefaultEnd = "'::regclass)";

    /// <summary>The fields of a table's record. They need <see cref="ClusterVersion.Third"/>.</summary>
    public static ImmutableArray<TableTag> Tags { get; } =
    [
        new(80, static table => Is(table.Spec), WriteLimits, ReadLimits),
        new(
            81, static table => OwnedBy(table.Spec).Any(),
            static (writer, table) => writer.WriteStrings([.. table.Spec.Columns.Select(static one => one.OwnedSequence ?? "")]),
            ReadOwned),
        SerialNames.Tag,
    ];

    public static bool Is(TableSpec table) => table.Columns is [{ SequenceLimits: not null }, ..];

    /// <summary>Returns the table of a new sequence. Its check refuses every row.</summary>
    public static TableSpec TableOf(string name, ColumnSpec counter) =>
        new(name, [counter], [counter.Name], new TableLocality.Regional())
        {
            Checks = [new("a_sequence_has_no_rows", "false")],
        };

    /// <summary>Returns the stored names of the sequences that the columns of a table own.</summary>
    public static IEnumerable<string> OwnedBy(TableSpec table) => table.Columns.Select(static one => one.OwnedSequence).OfType<string>();

    /// <summary>Returns a table that owns no sequence, and whose own ones have their usual names, as a copy does.</summary>
    public static TableSpec WithoutOwned(TableSpec table) =>
        table with { Columns = [.. table.Columns.Select(static one => one with { OwnedSequence = null, SequenceName = null })] };

    /// <summary>Returns the default that takes the next value of the sequence with a stored name.</summary>
    public static string DefaultOf(string name) =>
        DefaultStart + QuotedNameOf(name).Replace("'", "''", StringComparison.Ordinal) + DefaultEnd;

    /// <summary>Returns the stored name of the sequence that the default of a column uses; null for other defaults.</summary>
    public static string? UsedBy(ColumnSpec column)
    {
        if (column.DefaultFunction is not { } text || text.Length < DefaultStart.Length + DefaultEnd.Length
            || !text.StartsWith(DefaultStart, StringComparison.Ordinal) || !text.EndsWith(DefaultEnd, StringComparison.Ordinal))
        {
            return null;
        }

        try
        {
            var parsed = RelationNames.Parse(text[DefaultStart.Length..^DefaultEnd.Length].Replace("''", "'", StringComparison.Ordinal), 0);
            var name = QualifiedNames.Join(parsed.Schema?.Text ?? QualifiedNames.Public, parsed.Name.Text);
            return DefaultOf(name) == text ? name : null;
        }
        catch (SqlException)
        {
            // The text is then checked as any other expression.
            return null;
        }
    }

    /// <summary>True if a sequence gives a column its default: its own, or one of CREATE SEQUENCE.</summary>
    public static bool IsNumbered(ColumnSpec column) => column.Sequence is not null || UsedBy(column) is not null;

    private static string QuotedNameOf(string name) =>
        $"{Identifiers.Quote(QualifiedNames.SchemaOf(name))}.{Identifiers.Quote(QualifiedNames.LocalOf(name))}";

    private static void WriteLimits(CodecWriter writer, TableInfo table)
    {
        var limits = table.Spec.Columns[0].SequenceLimits!;
        writer.WriteInt64(limits.Min);
        writer.WriteInt64(limits.Max);
        writer.WriteBool(limits.Cycles);
    }

    private static TableInfo ReadLimits(ref CodecReader reader, TableInfo table)
    {
        var counter = table.Spec.Columns[0] with { SequenceLimits = new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadBool()) };
        return table with { Spec = table.Spec with { Columns = table.Spec.Columns.SetItem(0, counter) } };
    }

    private static TableInfo ReadOwned(ref CodecReader reader, TableInfo table)
    {
        var columns = table.Spec.Columns
            .Zip(reader.ReadStrings(), static (one, name) => one with { OwnedSequence = name is "" ? null : name });
        return table with { Spec = table.Spec with { Columns = [.. columns] } };
    }
}
