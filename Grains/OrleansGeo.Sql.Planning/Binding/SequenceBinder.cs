using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>
/// Binds the functions of sequences. Their names must be constant, because the tables of a statement decide where it runs.
/// </summary>
internal static class SequenceBinder
{
    private const string Suffix = "_seq";

    /// <summary>Returns null for a call of another function.</summary>
    public static Expression? TryBind(CallSyntax call, Scope scope) => scope.Statement.Catalog is null ? null : call switch
    {
        { Name: "pg_get_serial_sequence" } when call.Arguments.All(IsPlain) => new Constant(
            FindOwned(call, scope) is { } found
                ? SqlValue.Text(
                    $"{Identifiers.Quote(found.Table.Schema)}.{Identifiers.Quote(SequenceCall.NameOf(found.Table, found.Column))}")
                : default,
            SqlType.Text),
        { Name: "nextval", Arguments.Length: 1 } or { Name: "setval", Arguments.Length: 2 or 3 } => BindChange(call, scope),
        { Name: "currval", Arguments.Length: 1 } => FindSequence(call, scope) is var (table, column)
            ? Noted(new(table, column, [], SequenceField.Currval), scope.Statement) : new Constant(default, SqlType.BigInt),
        { Name: "lastval", Arguments.Length: 0 } => Noted(SequenceCall.Lastval, scope.Statement),
        { Name: "nextval" or "setval" or "currval" or "lastval" } => throw Missing(call),
        _ => null,
    };

    public static SequenceCall Create(SqlTable table, int column, ImmutableArray<Expression> arguments, BindingContext statement)
    {
        statement.RequirePresent("changes a sequence", offset: null);
        statement.SequenceTables.TryAdd(table.Name, table);
        statement.ChangesSequences = true;
        statement.SetsSequences |= !arguments.IsEmpty;
        return Noted(new(table, column, arguments), statement);
    }

    /// <summary>Tells if a statement changes a value that it reads with currval or lastval.</summary>
    /// <exception cref="SqlException">It changes a sequence that it reads as a table.</exception>
    public static bool ReadsChangedValue(BindingContext statement, int offset)
    {
        if (statement.SequenceCalls is not { } calls)
            return false;
        var changed = calls.Where(call => call.Field is null).Select(call => (call.Table.Name, call.Column)).ToHashSet();
        var reads = calls.Where(call => call.Field == SequenceField.Lastval ? changed.Count > 0
            : call.Field is not null && changed.Contains((call.Table.Name, call.Column)));
        if (reads.Any(call => call.Field == SequenceField.LastValue))
            throw SqlException.Unsupported("a statement that changes a sequence and reads it as a table", offset);
        return reads.Any();
    }

    /// <summary>Binds the default of a column. A table may have been restored without its sequence.</summary>
    public static SequenceCall NextOf(ColumnDefault.NextValue next, Scope scope, int offset) =>
        Create((next.IsLost ? null : FindStored(next.Name, scope)) ?? throw new SqlException(
            SqlStates.UndefinedTable, $"the sequence \"{next.Name}\" of a default does not exist", offset), 0, [], scope.Statement);

    /// <summary>Returns the table and the column that have the counter of the sequence with a name; null for another name.</summary>
    public static (SqlTable Table, int Column)? TryFind(TableSyntax name, ISqlCatalog? catalog)
    {
        if (TableResolution.TryFind(name, catalog) is { } table)
            return table.IsSequence ? (table, 0) : null;
        var found = (catalog?.Path.For(name.Schema?.Text) ?? []).Select(schema => FindOwners(schema, name.Name.Text, catalog!).ToList());
        return found.FirstOrDefault(static owners => owners.Count > 0) switch
        {
            null => null,
            [var single] => single,
            _ => throw new SqlException(SqlStates.AmbiguousAlias, $"several sequences have the name \"{name.Name.Text}\"", name.Offset),
        };
    }

    /// <summary>Returns the one row of a sequence in FROM. No values are logged ahead, so log_cnt is zero.</summary>
    public static PlanNode StateOf(SqlTable sequence, int column, Scope scope)
    {
        scope.Statement.RequirePresent("reads a sequence", offset: null);
        scope.Statement.SequenceTables.TryAdd(sequence.Name, sequence);
        var last = Noted(new(sequence, column, [], SequenceField.LastValue), scope.Statement);
        return new ProjectNode(ValuesNode.OneRow,
        [
            new(scope.AddColumn("last_value", SqlType.BigInt), last),
            new(scope.AddColumn("log_cnt", SqlType.BigInt), new Constant(SqlValue.Int64(0), SqlType.BigInt)),
            new(scope.AddColumn("is_called", SqlType.Boolean), new SequenceCall(sequence, column, [], SequenceField.IsCalled)),
        ]);
    }

    // Other arguments may depend on a row. The function then reads the system tables.
    private static bool IsPlain(ExpressionSyntax argument) =>
        (argument is CastSyntax cast ? cast.Operand : argument) is LiteralSyntax or ParameterSyntax;

    /// <summary>Notes that the statement has a call.</summary>
    public static SequenceCall Noted(SequenceCall call, BindingContext statement)
    {
        (statement.SequenceCalls ??= []).Add(call);
        return call;
    }

    private static (SqlTable Table, int Column)? FindSequence(CallSyntax call, Scope scope) =>
        call.Arguments[0] is CallSyntax { Name: "pg_get_serial_sequence" } owned ? FindOwned(owned, scope) : FindNamed(call, scope);

    private static SqlTable? FindStored(string name, Scope scope) =>
        scope.Statement.Catalog!.FindTable(name) is { IsSequence: true } sequence ? sequence : null;

    private static Expression BindChange(CallSyntax call, Scope scope)
    {
        var sequence = FindSequence(call, scope);
        ImmutableArray<Expression> arguments = call.Arguments switch
        {
            [_, var value] => [BindArgument(call, value, SqlType.BigInt, scope), Constant.True],
            [_, var value, var isCalled] =>
                [BindArgument(call, value, SqlType.BigInt, scope), BindArgument(call, isCalled, SqlType.Boolean, scope)],
            _ => [],
        };
        return sequence is var (table, column) ? Create(table, column, arguments, scope.Statement) : new Constant(default, SqlType.BigInt);
    }

    private static (SqlTable Table, int Column)? FindOwned(CallSyntax call, Scope scope)
    {
        if (call.Arguments is not [var first, var second])
            throw Missing(call);
        if ((BindName(call, first, scope), BindName(call, second, scope)) is not ({ } tableName, { } columnName))
            return null;
        var table = TableResolution.FindTableOrView(ParseName(tableName, first.Offset, scope), scope.Statement.Catalog);
        var column = WriteTarget.FindColumn(table, new(columnName, IsQuoted: true, second.Offset));
        return table.Columns[column].Default is ColumnDefault.Sequence ? (table, column)
            : table.Columns[column].OwnedSequence is { } name && FindStored(name, scope) is { } owned ? (owned, 0)
            : null;
    }

    private static (SqlTable Table, int Column)? FindNamed(CallSyntax call, Scope scope)
    {
        var syntax = call.Arguments[0] is CastSyntax { Type: { Name: "regclass", IsArray: false } } cast ? cast.Operand : call.Arguments[0];
        if (BindName(call, syntax, scope) is not { } text)
            return null;
        if (syntax is LiteralSyntax)
            scope.Statement.NewView?.NoteRegclass(syntax.Offset);
        var (parsed, catalog) = (ParseName(text, syntax.Offset, scope), scope.Statement.Catalog!);
        var name = parsed.Name.Text;
        var schemas = catalog.Path.For(parsed.Schema?.Text);
        var (schema, found) = schemas.Select(one => (Schema: (string?)one, Owners: FindOwners(one, name, catalog).ToList()))
            .FirstOrDefault(one => catalog.FindTable(QualifiedNames.Join(one.Schema!, name)) is not null || one.Owners.Count > 0);

        // Released programs find a sequence by the new name of its table.
        found ??= [.. schemas.SelectMany(one => FindByUsualName(one, name, catalog))];
        if (schema is not null && FindStored(QualifiedNames.Join(schema, name), scope) is { } sequence)
            found.Add((sequence, 0));
        return found switch
        {
            [var single] => single,
            [] when schema is not null =>
                throw new SqlException(SqlStates.WrongObjectType, $"\"{name}\" is not a sequence", syntax.Offset),
            [] => throw new SqlException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", syntax.Offset),
            _ => throw new SqlException(
                SqlStates.AmbiguousAlias, $"several sequences have the name \"{name}\"; use pg_get_serial_sequence", syntax.Offset),
        };
    }

    private static TableSyntax ParseName(string text, int offset, Scope scope) =>
        TableResolution.InSchema(RelationNames.Parse(text, offset), scope.Statement.Catalog);

    public static IEnumerable<(SqlTable Table, int Column)> FindOwners(string schema, string name, ISqlCatalog catalog) =>
        FindByUsualName(schema, name, catalog).Where(static one => one.Table.Columns[one.Column].SequenceName is null).Concat(
            from table in catalog.FindTablesOfSequence(schema, name)
            from column in Enumerable.Range(0, table.Columns.Length)
            where table.Columns[column] is { Default: ColumnDefault.Sequence } own && own.SequenceName == name
            select (table, column));

    // Any underscore can be the one between the table and the column.
    private static IEnumerable<(SqlTable Table, int Column)> FindByUsualName(string schema, string name, ISqlCatalog catalog) =>
        from length in Enumerable.Range(0, name.EndsWith(Suffix, StringComparison.Ordinal) ? name.Length - Suffix.Length : 0)
        where name[length] == '_' && length <= SyntaxLimits.NameBytesMax
        let table = catalog.FindTable(QualifiedNames.Join(schema, name[..length]))
        from column in Enumerable.Range(0, table?.Columns.Length ?? 0)
        where !table!.IsSequence && table.Columns[column].Default is ColumnDefault.Sequence
            && table.Columns[column].Name == name[(length + 1)..^Suffix.Length]
        select (table, column);

    private static Expression BindArgument(CallSyntax call, ExpressionSyntax syntax, SqlType type, Scope scope)
    {
        var value = ExpressionBinder.Bind(syntax, scope);
        if (!Conversions.Exists(value.Type, type, CastContext.Implicit))
            throw Missing(call);
        return scope.Resolver.Cast(value, type, CastContext.Implicit);
    }

    private static string? BindName(CallSyntax call, ExpressionSyntax syntax, Scope scope)
    {
        var name = BindArgument(call, syntax, SqlType.Text, scope);
        if (name.IsVolatile || name.Contains(node => node is ColumnRef or Subquery))
            throw SqlException.Unsupported($"{call.Name} with a name that is not constant", syntax.Offset);
        var value = scope.Statement.Evaluate(name, syntax.Offset);
        return value.IsNull ? null : value.AsText;
    }

    private static SqlException Missing(CallSyntax call) =>
        new(SqlStates.UndefinedFunction, $"function {call.Name} with these arguments does not exist", call.Offset);
}
