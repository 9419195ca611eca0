using System.Text.RegularExpressions;
using OrleansGeo.Cli.Moving.Source;

namespace OrleansGeo.Cli.Moving.Checking;

/// <summary>
/// Gives the identities and serials of tables that are regional by row the default cache of the target. pg_dump always names a cache, and
/// with <c>CACHE 1</c> each insert would ask another region for its number.
/// </summary>
/// <param name="localities">The localities; null if all tables are regional.</param>
/// <param name="leftOut">The titles of the objects that the user leaves out.</param>
internal sealed partial class RegionalCounters(LocalityFile? localities, ImmutableArray<string> leftOut)
{
    // A sequence that is not stored in its table has no default cache, so it gets the one that a serial would have.
    private const int SequenceCache = 256;
    private const string NoCache = "\n    CACHE 1";
    private const string UsualOptions = $"\n    START WITH 1\n    INCREMENT BY 1\n    NO MINVALUE\n    NO MAXVALUE{NoCache}";

    private readonly HashSet<string> _changedTables = new(StringComparer.Ordinal);

    [GeneratedRegex($@"{NoCache}(?=(\n    CYCLE)?(\n\))?\z)", RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex CacheOfOne { get; }

    /// <summary>Returns the objects of a dump with these caches. A cache that the source has chosen stays.</summary>
    public ImmutableArray<DumpedObject> ApplyTo(ImmutableArray<DumpedObject> objects, IEnumerable<SourceTable> tables)
    {
        var byRow = tables.Where(table => localities?.Of(table) is { IsByRow: true })
            .ToDictionary(static table => new DumpedName(table.Schema, table.Table));
        var changed = objects.ToList();
        foreach (var (number, dumped) in objects.Index())
        {
            var statement = dumped.Statements[0];
            if (dumped.Kind == DumpedObject.Sequence && statement.StartsWith("ALTER TABLE ", StringComparison.Ordinal))
            {
                if (byRow.TryGetValue(DumpedName.FindAll(statement).First(), out var table) && CacheOfOne.IsMatch(statement))
                {
                    changed[number] = With(dumped, CacheOfOne.Replace(statement, ""));
                    _changedTables.Add(table.Name);
                }
            }
            else if (dumped.Kind == "SEQUENCE OWNED BY" && SqlWord.Split(statement) is [.., var schema, _, var name, _, var column]
                && byRow.TryGetValue(new(schema.Name, name.Name), out var owner))
            {
                ChangeSerial(changed, dumped, owner, column);
            }
        }

        return [.. changed];
    }

    /// <summary>Returns a finding for each of some tables whose numbers have got a cache.</summary>
    public IEnumerable<Finding> FindingsOf(IEnumerable<SourceTable> tables) =>
        from table in tables
        where _changedTables.Contains(table.Name)
        select new Finding(
            FindingKind.Differs, $"table {table.Name}",
            "each node caches the numbers of its identity or serial, so a later row can have a lower number",
            "where the order of the rows matters, sort them by a timestamp");

    private static DumpedObject With(DumpedObject dumped, string first) => dumped with { Statements = dumped.Statements.SetItem(0, first) };

    // Returns the definition of a column as a serial; null unless that would create exactly this sequence.
    private static string? AsSerial(TablePart part, SqlWord column, string creation) =>
        SqlWord.Split(part.Text) is [_, var type, .., { Text: "NOT" }, { Text: "NULL" }] && part.WithoutDefault is null
        && type.Text switch { "smallint" => "smallserial", "integer" => "serial", "bigint" => "bigserial", _ => null } is { } serial
        && creation[SqlWord.Split(creation)[4].End..] == (type.Text == "bigint" ? UsualOptions : $"\n    AS {type.Text}{UsualOptions}")
            ? $"{column.Text} {serial}{part.Text[type.End..]}"
            : null;

    // A dump has a serial as a column, a sequence, its owner and a default. The target stores the counter in the table only if the column
    // has the type serial, and only then an insert needs no other region. The other three statements then change nothing.
    private void ChangeSerial(List<DumpedObject> objects, DumpedObject ownership, SourceTable table, SqlWord column)
    {
        var ofSequence = objects.FindIndex(one => one.Kind == DumpedObject.Sequence && one.FullName == ownership.FullName);
        var ofTable = objects.FindIndex(one => one.Defines(table));
        if (ofSequence < 0 || ofTable < 0 || !CacheOfOne.IsMatch(objects[ofSequence].Statements[0]))
        {
            return;
        }

        var (sequence, whole) = (objects[ofSequence], TableParts.Of(objects[ofTable]));
        var (creation, part) = (sequence.Statements[0], whole?.Parts.FirstOrDefault(one => one.IsColumn && one.Name == column.Name));
        _changedTables.Add(table.Name);

        // A dump has the sequence first if another table uses it too. The column cannot create it then.
        if (whole is not null && part is not null && ofTable < ofSequence && IsDefaultOf(objects, sequence, table, column.Name)
            && creation.StartsWith("CREATE SEQUENCE ", StringComparison.Ordinal) && AsSerial(part, column, creation) is { } serial)
        {
            objects[ofTable] = With(whole.Table, whole.Create(whole.Parts.Select(one => one == part ? serial : one.Text), hasTail: true));
            objects[ofSequence] = With(sequence, creation.Insert("CREATE SEQUENCE ".Length, "IF NOT EXISTS "));
        }
        else
        {
            objects[ofSequence] = With(sequence, CacheOfOne.Replace(creation, $"\n    CACHE {SequenceCache}"));
        }
    }

    // True if the sequence has the name that a serial would give it, and the column arrives with its next number as the default.
    private bool IsDefaultOf(List<DumpedObject> objects, DumpedObject sequence, SourceTable table, string column) =>
        sequence.Name == $"{table.Table}_{column}_seq" && !leftOut.Contains(sequence.Title, StringComparer.Ordinal)
        && objects.Find(one => (one.Kind, one.Schema, one.Name) == ("DEFAULT", table.Schema, $"{table.Table} {column}")) is { } set
        && !leftOut.Contains(set.Title, StringComparer.Ordinal)
        && SqlWord.Split(set.Statements[0]).FindAll(static word => word.Depth == 0) is [.., { Text: "DEFAULT" }, { Text: "nextval" }, _, _]
        && DumpedName.FindAll(set.Statements[0]).Last() == new DumpedName(sequence.Schema, sequence.Name);
}
