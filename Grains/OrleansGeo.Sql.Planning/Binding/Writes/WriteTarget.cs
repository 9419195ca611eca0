using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The written table, and the rules for the values of its columns. A row has an expression for each column.</summary>
internal sealed class WriteTarget(TableSyntax syntax, Scope scope, SqlTable? table = null)
{
    public SqlTable Table { get; } = table ?? TableResolution.Find(syntax, scope.Statement.Catalog);

    /// <summary>The view that the statement names instead of the table, or null.</summary>
    public WritableView? View { get; private init; }

    /// <summary>True if <see cref="Table"/> is one of the <see cref="TriggeredViews"/>, so that the statement stores no row.</summary>
    public bool IsTriggeredView => Table.View is not null;

    /// <summary>The name that the statement gives to the table.</summary>
    public string Name => syntax.Alias?.Name.Text ?? (View is null ? Table.LocalName : syntax.Name.Text);

    /// <summary>The scope of the statement, without relations.</summary>
    public Scope Scope => scope;

    /// <summary>The parts of the statement that may write this table, including this one.</summary>
    public IEnumerable<WriteSyntax> Writers => scope.Statement.Writes.Where(write =>
        write.Table.Name.Text.Equals(Table.LocalName, StringComparison.OrdinalIgnoreCase)
        || TableResolution.TryFind(write.Table, scope.Statement.Catalog)?.View is not null);

    /// <summary>The stored key and the unique indexes. The name of a primary key that is an index means that index.</summary>
    public IEnumerable<SqlIndex> UniqueKeys => Table.Indexes.Where(index => index.IsUnique).Concat(Table.ConflictKeys)
        .Prepend(new(Table.AddedPrimaryKey is null ? Table.PrimaryKeyName : "", Table.KeyOf(null), IsUnique: true))
        .Where(index => !index.Columns.IsEmpty);

    /// <summary>Returns the target of a statement, which may name a view.</summary>
    public static WriteTarget Of(WriteSyntax write, Scope scope)
    {
        var (statement, kind) = (scope.Statement, TriggeredViews.KindOf(write));
        if (TableResolution.FindTransition(write.Table, statement.Catalog) is not null)
            throw SqlException.Unsupported("a write to a transition table", write.Table.Offset);
        var named = TableResolution.FindTableOrView(write.Table, statement.Catalog);
        var written = named.View is null ? named : TriggeredViews.TryOpen(named, kind, scope, write.Table.Offset);
        var view = written is null ? WritableView.Open(named, write, scope) : null;
        var target = new WriteTarget(write.Table, scope, written ?? view!.Table) { View = view };
        if (!target.IsTriggeredView)
            return target;
        if (write is InsertSyntax { IsUpsert: true })
            throw SqlException.Unsupported("UPSERT on a view with an INSTEAD OF trigger", write.Offset);
        statement.ViewWrites = statement.ViewWrites.Add(new(target.Table, kind!.Value, []));
        return target;
    }

    /// <summary>Returns the position of the column that <see cref="NameMatch"/> prefers.</summary>
    public static int FindColumn(SqlTable table, Identifier name)
    {
        var found = NameMatch.FindBest(name, match => table.Columns.Index()
            .Where(column => match.Accepts(name.Text, column.Item.Name, column.Item.IsImplicit)));
        if (found is not [var single])
        {
            throw new SqlException(
                SqlStates.UndefinedColumn, $"column \"{name.Text}\" of relation \"{table.LocalName}\" does not exist", name.Offset);
        }

        return single.Index;
    }

    public int FindColumn(TargetSyntax target)
    {
        scope.Budget.SpendOnSearch(Table.Columns.Length, target.Name.Offset);
        var column = View?.FindColumn(target.Name) ?? FindColumn(Table, target.Name);
        if (target.HasField)
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch, $"column \"{target.Name.Text}\" is not of a composite type", target.Name.Offset);
        }

        return column;
    }

    /// <summary>Returns a new read of the table, and its row.</summary>
    /// <param name="strength">The lock of the rows that the statement changes.</param>
    public StoredRow Read(LockStrength strength = LockStrength.NoKeyUpdate)
    {
        if (IsTriggeredView)
        {
            var rows = ViewBinder.Bind(Table, syntax with { Alias = null }, locks: [], scope);
            ImmutableArray<Expression> values = [.. rows.Relations[0].Columns.Select(static column => column.Value)];
            return new(rows.Plan, values, new Constant(default, SqlType.Xid), new Constant(default, SqlType.Bytea));
        }

        scope.Budget.Spend(Table.Columns.Length, syntax.Offset);
        ImmutableArray<PlanColumn> columns = [.. Table.Columns.Select(column => scope.AddColumn(column.Name, column.Type))];
        var (version, handle) = (scope.AddColumn(RowVersion.ColumnName, SqlType.Xid), scope.AddColumn("row", SqlType.Bytea));
        var scan = new ScanNode(Table, Name, [.. columns, version, handle]) { Locking = RowLocking.Wait, Strength = strength };
        return new(scan, [.. columns.Select(column => column.Reference)], version.Reference, handle.Reference);
    }

    /// <summary>Makes a written row visible under the name that the statement gives to the table.</summary>
    public Relation Expose(ImmutableArray<Expression> row) => Expose(row, Name) with
    {
        Schema = syntax.Alias is null ? Table.Schema : null,
        IsStored = !IsTriggeredView,
        Version = RowVersion.OfWrittenRow,
    };

    /// <summary>Does the same for a row that was read.</summary>
    public Relation Expose(StoredRow row) => Expose(row.Values) with { Version = row.Version };

    public Relation Expose(ImmutableArray<Expression> row, string name) =>
        new(name, [.. Table.Columns.Zip(row, NamedValue.Of)]) { Table = Table.LocalName };

    /// <summary>Returns a row of the table with the columns that the statement can name.</summary>
    public Relation Show(Relation row) => View?.Show(row) ?? row;

    /// <summary>Returns a written row as a later read sees it.</summary>
    public Relation AsStored(Relation written) => Table.Columns.All(column => column.AsStored is null) ? written : Expose(
    [
        .. Table.Columns.Zip(
            written.Columns, (column, given) => column.AsStored is { } stored ? new Call(stored, [given.Value], column.Type) : given.Value),
    ]);

    /// <summary>Converts a value to the type of a column.</summary>
    public Expression Assign(Expression value, int column, int offset)
    {
        var (name, type, _) = Table.Columns[column];
        if (!Conversions.Exists(value.Type, type, CastContext.Assignment))
        {
            throw new SqlException(
                SqlStates.DatatypeMismatch,
                $"column \"{name}\" is of type {type.Name} but expression is of type {value.Type.Name}",
                offset);
        }

        // As in PostgreSQL, a constant that does not fit fails before the statement runs, and so takes no value from a sequence.
        try
        {
            var converted = scope.Resolver.Cast(value, type, CastContext.Assignment);
            if (converted is Cast { Operand: Parameter, Type.Domain: null } ofParameter)
            {
                scope.Statement.CheckBeforeRun(ofParameter);
            }

            return converted is Cast { Operand: Constant, Type.Domain: null }
                ? new Constant(scope.Statement.Evaluate(converted, offset), type)
                : converted;
        }
        catch (SqlException error)
        {
            throw error.At(offset);
        }
    }

    /// <summary>Fails unless a statement may give the column a value other than DEFAULT.</summary>
    public void RequireAssignable(int column, Overriding overriding, int offset)
    {
        var definition = Table.Columns[column];
        var reason = definition.Default switch
        {
            ColumnDefault.Computed => "it is computed from other columns",
            ColumnDefault.Sequence { IsAlways: true } when overriding == Overriding.Nothing => "it is GENERATED ALWAYS AS IDENTITY",
            _ => null,
        };
        if (reason is not null)
            throw new SqlException(SqlStates.GeneratedAlways, $"column \"{definition.Name}\" can only be DEFAULT: {reason}", offset);
    }

    /// <summary>Returns the default of a column. That of a computed column is null until <see cref="Compute"/> replaces it.</summary>
    public Expression DefaultOf(int column) => Table.Columns[column] switch
    {
        { IsRowId: true } => UuidFunctions.NewRowId,
        { Default: ColumnDefault.Fixed given, Type: var type } =>
            Assign(new Constant(given.Value, type.WithoutModifiers), column, syntax.Offset),
        { Default: ColumnDefault.Evaluated given } =>
            Assign(DefinitionLinker.Link(given.Bind(), [], scope.Statement), column, syntax.Offset),
        { Default: ColumnDefault.Sequence } => Assign(SequenceBinder.Create(Table, column, [], scope.Statement), column, syntax.Offset),
        { Default: ColumnDefault.NextValue next } => Assign(SequenceBinder.NextOf(next, scope, syntax.Offset), column, syntax.Offset),
        var other => new Constant(default, other.Type),
    };

    /// <summary>Returns the value of a computed column in a row, or null for another column.</summary>
    public Expression? Compute(int column, ImmutableArray<Expression> row) =>
        Table.Columns[column].Default is ColumnDefault.Computed computed
            ? Assign(DefinitionLinker.Link(computed.Bind(), row, scope.Statement), column, syntax.Offset) : null;

    /// <summary>Returns a complete row with the region of its parent, if the table follows another one.</summary>
    /// <param name="before">The row before an update; empty for an insert.</param>
    /// <param name="guard">Tells which rows of the plan are written, or null for all.</param>
    public ImmutableArray<Expression> Place(
        WritePlan plan, ImmutableArray<Expression> row, ImmutableArray<Expression> before, Expression? guard)
    {
        if (Table.Following is not var (region, columns))
            return row;
        var former = before.IsEmpty ? [] : columns.Select(column => before[column]);
        var call = new ParentRegion(Table, [row[region], .. columns.Select(column => row[column]), .. former]);
        return plan.AddRow(row.SetItem(region, call), guard);
    }

    /// <summary>Adds the <see cref="SqlTable.CallingChecks"/> of a complete row to a plan.</summary>
    /// <param name="guard">Tells which rows of the plan are written, or null for all.</param>
    public void AddChecks(WritePlan plan, ImmutableArray<Expression> row, Expression? guard)
    {
        foreach (var check in Table.CallingChecks?.Invoke() ?? [])
        {
            var test = DefinitionLinker.Link(check, row, scope.Statement);
            plan.Root = new FilterNode(plan.Root, guard is null ? test : WritePlan.Choose(guard, test, Constant.True));
        }
    }
}

/// <summary>A read of the written table.</summary>
internal sealed record StoredRow(PlanNode Plan, ImmutableArray<Expression> Values, Expression Version, Expression Handle)
{
    /// <summary>The plan, unless it reads a view.</summary>
    public ScanNode Scan => (ScanNode)Plan;
}
