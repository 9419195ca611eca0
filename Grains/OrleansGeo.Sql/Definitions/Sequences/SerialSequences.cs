using OrleansGeo.Requests;
using OrleansGeo.Schema.Drafts;
using OrleansGeo.Sql.Planning.Binding;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Definitions;

/// <summary>
/// The counter of a serial column is stored in its table, so that an insert needs no other range. Some statements need the sequence as an
/// object of its own. Before such a statement, the serial is detached: it becomes an ordinary sequence that the column owns and uses as its
/// default. See docs/adr/0093.
/// </summary>
internal sealed class SerialSequences(DefinitionCatalog catalog, EvaluationContext context)
{
    /// <summary>Adds the subcommands that detach a serial, if a statement needs that. The statement must then be planned again.</summary>
    public bool TryDetach(DefinitionStatement statement, DefinitionPlan plan)
    {
        if (NeededBy(statement).FirstOrDefault(static one => one?.Column.Sequence is { Kind: SequenceKind.Serial }) is not { } found)
        {
            return false;
        }

        var (table, column) = (catalog.InfoOf(found.Table.Name), found.Column);
        var sequence = SequenceOf(table.Spec, column);
        var (owner, name) = (new TableRef(table.Database, table.Spec.Name), new TableRef(table.Database, sequence.Name));
        var asDefault = new TableAlteration.SetDefault(column.Name, Datum.Null, SequenceObjects.DefaultOf(sequence.Name));
        plan.Add(new Subcommand.OnTable(new AlterTable(owner, new TableAlteration.SetSequence(column.Name, null)))
        {
            Sources = [table],
        });
        plan.Add(new Subcommand.OnTable(new CreateTable(table.Database, sequence)));
        plan.Add(new Subcommand.OnSequence(new SequenceChange.Continue(name, table, table.IndexOf(column.Name))));
        plan.Add(new Subcommand.OnSequence(new SequenceChange.SetOwner(name, (owner.Table, column.Name)) { IsFirst = true }));
        plan.Add(new Subcommand.OnTable(new AlterTable(owner, asDefault)));
        return true;
    }

    /// <summary>True if SET DEFAULT gives a column the sequence that it has already.</summary>
    public bool KeepsDefault(TableSpec table, TableAction.SetDefault set) => set.Value?.Syntax is CallSyntax { Name: "nextval" } call
        && catalog.InfoOf(table.Name) is var info && info.IndexOf(set.Column.Text) is >= 0 and var position
        && new DefinitionBinder(catalog, context).Bind(call, ExpressionPlace.OfDefault(SqlType.BigInt)) is NextValue { Link: var link }
        && (link.Record, link.Part) == (info.Identity, info.ColumnIds[position]);

    private IEnumerable<(TableSpec Table, ColumnSpec Column)?> NeededBy(DefinitionStatement statement) => statement switch
    {
        AlterSequenceStatement { NewName: null, NewSchema: null } alter
            when catalog.FindSerial(alter.Name) is { } serial && !FitsTable(alter.Options, serial.Table, serial.Column) => [serial],
        DropSequenceStatement { Cascades: true } drop => drop.Names.Select(catalog.FindSerial),
        CommentStatement { Subject: CommentSubject.Sequence } comment => [catalog.FindSerial(comment.Name)],
        AlterTableStatement alter when catalog.Resolve(alter.Table) is { } name && catalog.HasTable(name) =>
            WithOtherDefaults(catalog.InfoOf(name).Spec, alter),
        _ => [],
    };

    private IEnumerable<(TableSpec Table, ColumnSpec Column)?> WithOtherDefaults(TableSpec table, AlterTableStatement alter) =>
        from set in alter.Actions.OfType<TableAction.SetDefault>()
        from column in table.Columns
        where column.Name == set.Column.Text && column.Sequence is not null && !KeepsDefault(table, set)
        select ((TableSpec, ColumnSpec)?)(table, column);

    private bool FitsTable(SequenceOptions options, TableSpec table, ColumnSpec column) =>
        options == new SequenceOptions { Restart = options.Restart } || SequencePlanner.Widens(options, column)
        || SequencePlanner.ChangesNothing(options, column) || SequencePlanner.KeepsOwner(options, table, column, catalog);

    // Its numbers come from the same region as before, and in blocks of the same size.
    private TableSpec SequenceOf(TableSpec table, ColumnSpec column)
    {
        var name = SerialNames.Of(table, column);
        if (NameLength.Of(name) > NameLength.BytesMax || catalog.HasRelation(QualifiedNames.Beside(table.Name, name)))
        {
            name = SerialNames.Of(table, new TableDraft(catalog, table, context).WithFreeSequenceName(column));
        }

        var cache = column.Sequence!.Cache ?? (table.Locality is TableLocality.RegionalByRow ? SequenceCounter.RegionalBlock : 1);
        var counter = SequenceSpecs.CounterOf(new(), before: null, offset: 0) with
        {
            SqlType = SequenceCounter.TypeOf(column).ToString(),
            Sequence = column.Sequence with { Kind = SequenceKind.ByDefault, Cache = cache },
            SequenceLimits = SequenceCounter.LimitsOf(column),
        };
        var sequence = SequenceObjects.TableOf(QualifiedNames.Beside(table.Name, name), counter);
        return table.Locality is TableLocality.Regional home ? sequence with { Locality = home } : sequence;
    }
}
