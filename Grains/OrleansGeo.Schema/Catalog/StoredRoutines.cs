using System.Runtime.CompilerServices;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Schema;

/// <summary>The records of functions and procedures. One record has all overloads of a name. Pure.</summary>
internal static class StoredRoutines
{
    /// <summary>The length of all definitions in a record.</summary>
    public const int CharsMax = 256 << 10;

    private const string Suffix = "()";

    private static readonly ConditionalWeakTable<TableSpec, StrongBox<ImmutableArray<SqlRoutine>>> s_parsed = [];

    /// <summary>Returns the stored name of a record. It has a suffix, because a table may have the name of a function.</summary>
    public static string NameOf(string schema, string name) => QualifiedNames.Join(
        schema,
        (NameLength.Of(name + Suffix) <= NameLength.BytesMax ? name : Convert.ToHexStringLower(RequestIds.Hash(name).AsSpan()[..16]))
        + Suffix);

    /// <summary>Does the same for a name as it was written.</summary>
    public static TableSyntax RecordNameOf(TableSyntax name) =>
        name with { Name = name.Name with { Text = QualifiedNames.LocalOf(NameOf(QualifiedNames.Public, name.Name.Text)) } };

    /// <summary>Returns the routines of a record, in its order. Other records have none.</summary>
    public static ImmutableArray<SqlRoutine> In(TableSpec? record) => record is null || record.Routines.IsEmpty ? []
        : s_parsed.GetValue(record, static spec => new([.. spec.Routines.Select(one => Parse(spec, one))])).Value;

    /// <summary>Returns the stored names of the tables, views, enums and domains among the types of a routine.</summary>
    public static IEnumerable<string> NamesInSignature(TableSpec record, int id) =>
        from routine in In(record)
        where routine.Id == id
        from type in routine.Syntax.Parameters.Select(static one => one.Type).Append(routine.Syntax.Result)
        where type?.Name.Length == 2
        select QualifiedNames.Join(type.Name[0].Text, type.Name[1].Text);

    /// <summary>True if a record has routines, and another name than the one by which calls look for them.</summary>
    public static bool IsMisnamed(TableSpec record) =>
        In(record) is [var first, ..] && NameOf(first.Schema, first.Syntax.Name) != DroppedTables.PlainName(record.Name);

    private static SqlRoutine Parse(TableSpec record, RoutineSpec routine) =>
        new(QualifiedNames.SchemaOf(record.Name), routine.Id, ((CreateRoutineStatement)SqlParser.Parse(routine.Text)[0]).Routine);
}
