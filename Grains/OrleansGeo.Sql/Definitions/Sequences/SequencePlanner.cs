using OrleansGeo.Requests;
using OrleansGeo.Schema;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>Plans the statements about sequences, and what other statements do to the sequences that their columns own.</summary>
internal sealed class SequencePlanner(DefinitionCatalog catalog, EvaluationContext context, DefinitionPlan plan)
{
    /// <summary>True if some options only give the sequence of a serial a wider type.</summary>
    public static bool Widens(SequenceOptions options, ColumnSpec column) =>
        options.Type is { } given && SchemaExpressions.TypeOf(given) is { IsInteger: true } type
        && column.Sequence!.Kind == SequenceKind.Serial && type.Kind > SequenceCounter.TypeOf(column).Kind
        && ChangesNothing(options, column with { SequenceType = type.Name });

    /// <summary>True if some options only repeat the type and the limit of the sequence of a column.</summary>
    public static bool ChangesNothing(SequenceOptions options, ColumnSpec column) =>
        options == new SequenceOptions { Type = options.Type, Max = options.Max }
        && (options.Max is null || options.Max.Value == SequenceCounter.LimitsOf(column).Max)
        && (options.Type is null || SchemaExpressions.TypeOf(options.Type) == SequenceCounter.TypeOf(column));

    /// <summary>True if some options only give the sequence of a serial to the column that has it.</summary>
    public static bool KeepsOwner(SequenceOptions options, TableSpec table, ColumnSpec column, DefinitionCatalog catalog) =>
        options.Owner is ({ } name, { } owner) && options == new SequenceOptions { Owner = options.Owner }
        && column.Sequence!.Kind == SequenceKind.Serial && catalog.Resolve(name) == table.Name && owner.Text == column.Name;

    public void Add(SequenceStatement statement)
    {
        switch (statement)
        {
            case CreateSequenceStatement create:
                Create(create);
                break;
            case AlterSequenceStatement { Options.Restart: not null } alter
                when catalog.Resolve(alter.Name) is { } name && catalog.HasSequence(name) && catalog.SerialOf(name) is not null:
                throw new SqlException(SqlStates.AmbiguousAlias, $"several sequences have the name \"{name}\"", alter.Name.Offset);
            case AlterSequenceStatement { NewName: { } next } alter when catalog.FindSerial(alter.Name) is var (table, column):
                catalog.RequireFree(QualifiedNames.Beside(table.Name, next.Text), next);
                Add(new SequenceChange.RenameSerial(new(catalog.Database.Name, table.Name), column.Name, next.Text));
                break;
            case AlterSequenceStatement { NewSchema: null } alter
                when catalog.FindSerial(alter.Name) is var (table, column)
                    && (ChangesNothing(alter.Options, column) || KeepsOwner(alter.Options, table, column, catalog)):
                break;
            case AlterSequenceStatement { NewSchema: null, Options.Type: { } type } alter
                when catalog.FindSerial(alter.Name) is var (table, column) && Widens(alter.Options, column):
                Add(new SequenceChange.WidenSerial(new(catalog.Database.Name, table.Name), column, SchemaExpressions.TypeOf(type).Name));
                break;
            case AlterSequenceStatement alter when catalog.FindSerial(alter.Name) is var (table, column):
                AlterOfColumn(alter, table, column);
                break;
            case AlterSequenceStatement alter when catalog.FindSequence(alter.Name) is { } sequence:
                Alter(alter, sequence);
                break;
            case AlterSequenceStatement alter:
                plan.Skip(alter.IfExists, catalog.Missing(alter.Name));
                break;
            default:
                Drop((DropSequenceStatement)statement);
                break;
        }
    }

    /// <summary>Drops sequences. Call it after the subcommands that drop their owners.</summary>
    public void Drop(IEnumerable<TableDescriptor> sequences, bool cascades)
    {
        var dropped = plan.Subcommands.Select(static one => (one.Request as SequenceChange.Drop)?.Planned.Id).ToHashSet();
        foreach (var sequence in sequences.Where(one => dropped.Add(one.Id)))
        {
            Add(new SequenceChange.Drop(sequence, cascades));
            plan.Drops.Add(new(sequence, cascades));
        }
    }

    /// <summary>Does the same for the sequences that some columns own.</summary>
    public void DropOwned(IEnumerable<ColumnSpec> columns, bool cascades) => Drop(catalog.Objects.OwnedBy(columns), cascades);

    /// <summary>Moves the sequences that a table owns to a schema.</summary>
    public void MoveOwned(TableSpec table, Identifier schema)
    {
        foreach (var sequence in catalog.Objects.OwnedBy(table.Columns))
        {
            Rename(sequence, QualifiedNames.Join(schema.Text, QualifiedNames.LocalOf(sequence.Spec.Name)), schema.Offset);
        }
    }

    private void Add(SequenceChange change) => plan.Add(new Subcommand.OnSequence(change));

    private TableEditor SubcommandsOf(TableSpec table) => new(new(catalog, table, context), plan);

    private void Create(CreateSequenceStatement create)
    {
        var name = QualifiedNames.Beside(catalog.NewNameOf(create.Name), create.Name.Name.Text);
        var exists = DefinitionCatalog.Exists(create.Name.Name);
        if (catalog.IsTaken(name))
        {
            plan.Skip(create.IfNotExists, exists);
            return;
        }

        var table = SequenceObjects.TableOf(name, SequenceSpecs.CounterOf(create.Options, before: null, create.Offset));
        plan.Add(new Subcommand.OnTable(new CreateTable(catalog.Database.Name, TemporarySpecs.NearConnection(table, catalog, context)))
        {
            Excuse = DefinitionPlan.Excuse(create.IfNotExists, "table-exists", exists),
        });
        SetOwner(name, create.Options.Owner);
    }

    private void Alter(AlterSequenceStatement alter, TableDescriptor sequence)
    {
        var name = sequence.Spec.Name;
        if (alter.NewName is { } next)
        {
            Rename(sequence, QualifiedNames.Beside(name, next.Text), next.Offset);
        }
        else if (alter.NewSchema is { } schema)
        {
            SetSchema(sequence, schema);
        }
        else if (alter.Options with { Owner = null } != new SequenceOptions())
        {
            var before = sequence.Spec.Columns[0];
            Add(new SequenceChange.SetOptions(
                new(catalog.Database.Name, name), before, SequenceSpecs.CounterOf(alter.Options, before, alter.Offset)));
        }

        SetOwner(name, alter.Options.Owner);
    }

    private void SetSchema(TableDescriptor sequence, Identifier schema)
    {
        var name = sequence.Spec.Name;
        if (catalog.Objects.OwnersOf(ObjectId.Of(sequence)).Any())
        {
            throw new SqlException(SqlStates.FeatureNotSupported, "cannot move an owned sequence into another schema", schema.Offset);
        }

        catalog.RequireSchema(schema);
        if (schema.Text != QualifiedNames.SchemaOf(name))
        {
            Rename(sequence, QualifiedNames.Join(schema.Text, QualifiedNames.LocalOf(name)), schema.Offset);
        }
    }

    private void Rename(TableDescriptor sequence, string name, int offset)
    {
        var planner = new AlterTablePlanner(SubcommandsOf(sequence.Spec));
        if (catalog.IsTaken(name))
        {
            throw DefinitionCatalog.Exists(new(QualifiedNames.LocalOf(name), IsQuoted: true, offset));
        }

        planner.Rename(name);
    }

    private void SetOwner(string sequence, SequenceOwner? owner)
    {
        if (owner is not null)
        {
            Add(new SequenceChange.SetOwner(
                new(catalog.Database.Name, sequence), owner is ({ } table, { } column) ? OwnerOf(sequence, table, column) : null));
        }
    }

    private (string Table, string Column) OwnerOf(string sequence, TableSyntax name, Identifier columnName)
    {
        var table = catalog.FindTable(name) ?? throw catalog.Missing(name);
        if (QualifiedNames.SchemaOf(table.Name) != QualifiedNames.SchemaOf(sequence))
        {
            throw new SqlException(SqlStates.WrongObjectState, "sequence must be in same schema as table it is linked to", name.Offset);
        }

        return (table.Name, new TableDraft(catalog, table, context).ColumnOf(columnName).Name);
    }

    // A serial is detached by now, unless the statement only restarts it.
    private void AlterOfColumn(AlterSequenceStatement alter, TableSpec table, ColumnSpec column)
    {
        if (alter is not { NewSchema: null, Options.Owner: null })
        {
            var message = alter.NewSchema is null ? "cannot change ownership of identity sequence"
                : "cannot move an owned sequence into another schema";
            throw new SqlException(SqlStates.FeatureNotSupported, message, alter.Offset);
        }

        SubcommandsOf(table).AlterSequence(column, alter.Options, alter.Offset);
    }

    private void Drop(DropSequenceStatement drop)
    {
        var sequences = new List<TableDescriptor>();
        foreach (var name in drop.Names)
        {
            if (catalog.FindSerial(name) is var (_, column))
            {
                throw new SqlException(
                    SqlStates.DependentObjects, $"cannot drop sequence {name.Name.Text} because column {column.Name} needs it",
                    name.Offset);
            }

            if (catalog.FindSequence(name) is { } sequence)
            {
                sequences.Add(sequence);
            }
            else
            {
                plan.Skip(drop.IfExists, catalog.Missing(name));
            }
        }

        Drop(sequences, drop.Cascades);
    }
}
