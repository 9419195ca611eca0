using OrleansGeo.Sql.Catalog;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>A table as the parts of a statement leave it. Each part is checked against it, before anything is executed.</summary>
internal sealed class TableDraft(DefinitionCatalog catalog, TableSpec spec, EvaluationContext context)
{
    public TableSpec Spec { get; set; } = spec;

    public DefinitionCatalog Catalog => catalog;

    public EvaluationContext Context => context;

    public DefinitionBinder Binder => field ??= new(catalog, context);

    public TableRef Name => new(catalog.Database.Name, Spec.Name);

    /// <summary>The name without the schema.</summary>
    public string LocalName => QualifiedNames.LocalOf(Spec.Name);

    public ColumnSpec? FindColumn(string name) => Spec.Columns.FirstOrDefault(column => column.Name == name);

    public ColumnSpec ColumnOf(Identifier name) => FindColumn(name.Text) ?? throw Missing(name);

    public SqlException Missing(Identifier column) =>
        new(SqlStates.UndefinedColumn, $"column \"{column.Text}\" of relation \"{LocalName}\" does not exist", column.Offset);

    public SqlException Exists(Identifier column) =>
        new(SqlStates.DuplicateColumn, $"column \"{column.Text}\" of relation \"{LocalName}\" already exists", column.Offset);

    public void AddColumn(ColumnSpec column, int offset)
    {
        if (FindColumn(column.Name) is not null)
        {
            throw Exists(new(column.Name, IsQuoted: true, offset));
        }

        if (Spec.Columns.Length >= GeoLimits.ColumnsMax)
        {
            throw new SqlException(SqlStates.TooManyColumns, $"tables can have at most {GeoLimits.ColumnsMax} columns", offset);
        }

        Spec = Spec with { Columns = Spec.Columns.Add(column) };
    }

    /// <summary>Returns a new column whose sequence gets a number if its usual name is taken, as in PostgreSQL.</summary>
    public ColumnSpec WithFreeSequenceName(ColumnSpec column) =>
        SerialNames.With(Spec, column, DefinitionNames.Generated(LocalName, [column.Name], "seq", IsSequenceNameTaken));

    /// <summary>Returns a new identity whose sequence has the name that SEQUENCE NAME gives.</summary>
    public ColumnSpec WithSequenceName(ColumnSpec column, TableSyntax name)
    {
        if (name.Schema is { } schema && schema.Text != QualifiedNames.SchemaOf(Spec.Name))
        {
            throw catalog.CheckSchema(schema)
                ?? new SqlException(SqlStates.WrongObjectState, "sequence must be in same schema as table it is linked to", name.Offset);
        }

        if (IsSequenceNameTaken(name.Name.Text) || HasRelation(name.Name.Text))
        {
            throw DefinitionCatalog.Exists(name.Name);
        }

        return SerialNames.With(Spec, column, name.Name.Text);
    }

    public void SetColumn(ColumnSpec column) =>
        Spec = Spec with { Columns = [.. Spec.Columns.Select(one => one.Name == column.Name ? column : one)] };

    /// <summary>Renames a column that is in no index, check or foreign key.</summary>
    public void RenameUnusedColumn(string column, string name) => Spec = Spec with
    {
        Columns = [.. Spec.Columns.Select(one => one.Name == column ? one with { Name = name } : one)],
        PrimaryKey = [.. Spec.PrimaryKey.Select(one => one == column ? name : one)],
        Locality = Spec.Locality is TableLocality.RegionalByRow byRow && byRow.Column == column
            ? byRow with { Column = name } : Spec.Locality,
    };

    public bool ComputesRegionFrom(string column) =>
        Spec.Locality is TableLocality.RegionalByRow { As: { } rule } && rule.Cases.Any(one => one.When.Any(test => test.Column == column));

    public CheckSpec AddCheck(CheckSyntax syntax)
    {
        var (stored, bound) = Binder.Store(syntax.Condition, PlaceKind.Check, Spec);
        string[] only = bound.NamedColumnIds() is [var position] ? [Spec.Columns[position].Name] : [];
        var name = syntax.Name?.Text ?? DefinitionNames.Generated(LocalName, only, "check", HasConstraint);
        return AddCheck(new CheckSpec(name, stored.Text) { Tree = stored.Tree }, syntax.Name?.Offset ?? syntax.Offset);
    }

    public CheckSpec AddCheck(CheckSpec check, int offset)
    {
        DefinitionPlan.CheckLimit(Spec.Checks.Length + 1, GeoLimits.ChecksMax, "tables", "checks", offset);

        FreeConstraintName(new(check.Name, IsQuoted: true, offset));
        Spec = Spec with { Checks = Spec.Checks.Add(check) };
        return check;
    }

    /// <summary>Returns an index or key with its name, without adding it.</summary>
    public IndexSpec IndexOf(IndexSyntax syntax)
    {
        if (syntax.Columns.Length > GeoLimits.KeyColumnsMax || syntax.Included.Length > GeoLimits.ColumnsMax)
        {
            throw new SqlException(SqlStates.TooManyColumns, $"an index can have at most {GeoLimits.KeyColumnsMax} columns", syntax.Offset);
        }

        var role = syntax.Form switch
        {
            IndexForm.PrimaryKey => IndexRole.PrimaryKey,
            IndexForm.UniqueConstraint => IndexRole.Unique,
            _ => IndexRole.Index,
        };
        var elements = new IndexElements(this);
        var all = syntax.Columns
            .Select(part => (Element: elements.ElementOf(part), Order: new IndexOrder(part.IsDescending, part.HasNullsFirst))).ToList();
        ImmutableArray<string> columns = [.. all.Select(static part => part.Element).Distinct()];
        ImmutableArray<IndexOrder> orders = [.. all.DistinctBy(static part => part.Element).Select(static part => part.Order)];
        if (role != IndexRole.Index && columns.Length < syntax.Columns.Length)
        {
            throw new SqlException(SqlStates.DuplicateColumn, "a column appears twice in the constraint", syntax.Offset);
        }

        string[] included = [.. syntax.Included.Select(column => ColumnOf(column).Name)];
        var parts = all.Select(part => elements.NameOf(part.Element)).Concat(included);
        var name = syntax.Name is { } given ? FreeIndexName(given, role) : NewIndexName(role, parts);

        // Every index contains the stored key.
        var index = new IndexSpec(name, columns, Unique: syntax.Form != IndexForm.Index)
        {
            Role = role,
            NullsNotDistinct = syntax.NullsNotDistinct,
            Storing = [.. included.Where(column => !columns.Contains(IndexSpec.ElementOf(column))).Except(Spec.PrimaryKey)],
        };

        index = elements.WithExpressions(index, syntax.Predicate);
        return index.IsComputed || orders.Any(static order => order != default) ? index with { Orders = orders } : index;
    }

    /// <summary>Returns the name that PostgreSQL gives to an index with columns of some names.</summary>
    public string NewIndexName(IndexRole role, IEnumerable<string> parts) => DefinitionNames.Generated(
        LocalName, role == IndexRole.PrimaryKey ? [] : parts,
        role switch { IndexRole.PrimaryKey => "pkey", IndexRole.Unique => "key", _ => "idx" },
        one => HasRelation(one) || HasConstraint(one));

    public void AddIndex(IndexSpec index, int offset)
    {
        DefinitionPlan.CheckLimit(Spec.Indexes.Length + 1, GeoLimits.IndexesMax, "tables", "indexes", offset);

        Spec = Spec with { Indexes = Spec.Indexes.Add(index) };
    }

    public SqlException SecondPrimaryKey(int offset) =>
        new(SqlStates.InvalidTableDefinition, $"multiple primary keys for table \"{LocalName}\" are not allowed", offset);

    /// <summary>True if a relation in the schema of the table has a name.</summary>
    public bool HasRelation(string name) => QualifiedNames.Beside(Spec.Name, name) is var stored
        && (stored == Spec.Name || catalog.HasTable(stored) || PrimaryKeys.IndexNamesOf(Spec).Contains(name)
            || catalog.OwnersOf(stored).Any(owner => owner.Name != Spec.Name));

    public static bool HasConstraint(TableSpec table, string name) => name == PrimaryKeys.NameOfStored(table)
        || table.Checks.Any(check => check.Name == name) || table.Indexes.Any(index => index.Name == name && index.Role != IndexRole.Index)
        || table.ForeignKeys.Any(key => key.Name == name);

    public bool HasConstraint(string name) => HasConstraint(Spec, name);

    public string FreeConstraintName(Identifier name)
    {
        if (HasConstraint(name.Text))
        {
            throw new SqlException(
                SqlStates.DuplicateObject, $"constraint \"{name.Text}\" for relation \"{LocalName}\" already exists", name.Offset);
        }

        return name.Text;
    }

    public string FreeRelationName(Identifier name)
    {
        if (HasRelation(name.Text))
        {
            throw DefinitionCatalog.Exists(name);
        }

        return name.Text;
    }

    public string FreeIndexName(Identifier name, IndexRole role)
    {
        var free = FreeRelationName(name);
        return role == IndexRole.Index ? free : FreeConstraintName(name);
    }

    // The statement may have dropped the column that had the name.
    private bool IsSequenceNameTaken(string name) => QualifiedNames.Beside(Spec.Name, name) is var stored
        && (catalog.HasRelation(stored) || catalog.RecordOfType(stored) is not null
            || (catalog.SerialOf(stored)?.Table.Name ?? Spec.Name) != Spec.Name
            || Spec.Columns.Any(one => one.Sequence is not null && SerialNames.Of(Spec, one) == name));
}
