using System.Runtime.CompilerServices;
using OrleansGeo.Expressions;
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

    /// <summary>Returns the value for <see cref="RoutineSpec.Defaults"/>.</summary>
    /// <exception cref="SqlException">A default has a part that cannot be stored.</exception>
    public static ImmutableArray<ExpressionTree> DefaultsOf(RoutineSyntax routine) =>
    [
        .. routine.Parameters.Select(static one => one.BoundDefault).OfType<Expression>()
            .Select(static bound => TableExpression.OfParameter(tree: null).With(bound, table: null, storesTree: true).Tree!),
    ];

    /// <summary>Returns the stored names of the tables, views, enums and domains among the types of a routine.</summary>
    public static IEnumerable<string> TypesOf(SqlRoutine routine) =>
        from type in routine.Syntax.Parameters.Select(static one => one.Type).Append(routine.Syntax.Result)
            .Append(routine.Syntax.Aggregate?.State)
        where type?.Name.Length == 2
        select QualifiedNames.Join(type.Name[0].Text, type.Name[1].Text);

    /// <summary>Returns the names of the records that a routine needs: its types, and for an aggregate its functions.</summary>
    public static IEnumerable<string> NamesInSignature(TableSpec record, int id) =>
        from routine in In(record)
        where routine.Id == id
        let functions = routine.Syntax.Aggregate?.OwnFunctions.Select(static one => NameOf(one.RoutineName.Schema!, one.Name.Name.Text))
        from name in TypesOf(routine).Concat(functions ?? [])
        select name;

    /// <summary>
    /// Returns the tables of a routine whose rows may be far from its own range, which is in the primary region. A change of the routine
    /// closes them, so a call that uses one need not ask that range. No search path counts, because all nodes must find the same ones.
    /// </summary>
    /// <param name="routine">The routine.</param>
    /// <param name="find">Returns the record with a stored name, or null.</param>
    public static IEnumerable<TableDescriptor> DistantTablesOf(SqlRoutine routine, Func<string, TableDescriptor?> find) =>
        from name in routine.Syntax.Result is { IsTrigger: true } || TemporaryNames.IsSchema(routine.Schema) ? [] : routine.Outline.Tables
        let table = find(QualifiedNames.Join(name.Schema?.Text ?? routine.Schema, name.Name.Text))
        where table is { Spec: { Kind: RecordKind.Table, Locality: not TableLocality.Regional { Region: null } } }
        select table;

    /// <summary>True unless a record keeps all its routines as they are, and gets no others.</summary>
    public static bool HasOtherCode(TableSpec before, TableSpec? after) =>
        !before.Routines.Select(WithoutComment).SequenceEqual((after?.Routines ?? []).Select(WithoutComment));

    /// <summary>True if a record has routines, and another name than the one by which calls look for them.</summary>
    public static bool IsMisnamed(TableSpec record) =>
        In(record) is [var first, ..] && NameOf(first.Schema, first.Syntax.Name) != DroppedTables.PlainName(record.Name);

    private static RoutineSpec WithoutComment(RoutineSpec routine) => routine with { Comment = null };

    private static SqlRoutine Parse(TableSpec record, RoutineSpec routine)
    {
        var (syntax, trees) = (RoutineParser.ParseStored(routine.Text), new Queue<ExpressionTree>(routine.Defaults));
        var parameters = syntax.Parameters.Select(one => one.Default is not null && trees.TryDequeue(out var tree)
            ? one with { BoundDefault = TableExpression.OfParameter(tree).Bind(table: null) }
            : one);
        return new(QualifiedNames.SchemaOf(record.Name), routine.Id, syntax with { Parameters = [.. parameters] });
    }
}
