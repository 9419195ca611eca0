using OrleansGeo.Expressions;

namespace OrleansGeo.Schema.Operations;

/// <summary>A row violates a new constraint.</summary>
/// <param name="SqlState">The SQLSTATE.</param>
/// <param name="Description">The violation in words, after the subject "the row".</param>
internal sealed record RowFault(string SqlState, string Description);

/// <summary>A constraint that holds for new writes, while <see cref="ValidationJob"/> tests the existing rows. Pure.</summary>
internal abstract class NewConstraint
{
    /// <summary>Returns the constraint of an operation; null if a later change of the table has removed it.</summary>
    public static NewConstraint? Of(SystemView view, TableDescriptor table, string operation) =>
        table.ColumnHistories.FirstOrDefault(history => history.NullCheck == operation) is { } column
            ? new NotNull(table, table.ColumnIds.IndexOf(column.ColumnId))
        : table.PendingChecks.FirstOrDefault(pending => pending.Operation == operation) is { } check ? new Check(table, check)
        : table.PendingType is { } type && type.Operation == operation ? new DeclaredType(table, type)
        : NewForeignKeys.Find(view, table, operation);

    /// <summary>The other tables on whose rows the constraint depends.</summary>
    public virtual IEnumerable<TableDescriptor> OtherTables => [];

    /// <summary>Whether only the runner of SQL can test a row. Only a draft adds such a constraint.</summary>
    public virtual bool NeedsSql => false;

    /// <summary>Whether rows may have an <see cref="OutdatedColumnOf"/>.</summary>
    public virtual bool RewritesValues => false;

    /// <summary>The key of FOLLOWS, if the rows must be in the regions of their parents; otherwise null.</summary>
    public virtual ForeignKey? Following => null;

    /// <summary>The oldest timestamp at which the constraint can be tested.</summary>
    public virtual HlcTimestamp ReadableFrom => HlcTimestamp.Zero;

    /// <summary>Returns the groups of stored keys of which one must have a value at a timestamp, for a row given by position.</summary>
    public virtual IEnumerable<(ImmutableArray<Key> Places, RowFault IfEmpty)> ParentsOf(Datum[] row, HlcTimestamp at) => [];

    /// <summary>Returns the position of a column that a row must store again, in the form of its present type; or null.</summary>
    public virtual int? OutdatedColumnOf(Datum[] row) => null;

    /// <summary>Returns null if a row, given by position, meets the constraint.</summary>
    public abstract RowFault? Test(Datum[] row);

    /// <summary>Does the same for a constraint that <see cref="NeedsSql"/>.</summary>
    public virtual ValueTask<RowFault?> TestAsync(Datum[] row, TreeEvaluation sql) => new(Test(row));

    /// <summary>Computes the next record of the table, with the constraint in force. Returns null if that is possible.</summary>
    public abstract GeoError? TryAccept(out TableDescriptor next);

    /// <summary>Returns the next record of the table, without the constraint.</summary>
    public abstract TableDescriptor Withdraw();

    // The record of the operation is stored in every region, and the message may quote values that must stay in one.
    private static RowFault? FaultOf(RowViolation? violation) =>
        violation is null ? null : new(violation.State, (violation with { Message = null }).Description);

    private sealed class NotNull(TableDescriptor table, int position) : NewConstraint
    {
        public override RowFault? Test(Datum[] row) => !row[position].IsNull ? null : new(
            SqlStates.NotNullViolation, $"has no value in {table.Spec.Columns[position].Name}: give all rows a value, then try again");

        public override GeoError? TryAccept(out TableDescriptor next)
        {
            next = ColumnChanges.EndNullCheck(table, position, isNullable: false);
            return null;
        }

        public override TableDescriptor Withdraw() => ColumnChanges.EndNullCheck(table, position, isNullable: true);
    }

    private sealed class Check(TableDescriptor table, PendingCheck pending) : NewConstraint
    {
        private readonly BoundCheck _bound = BoundCheck.Of(pending.Check, table.Spec);

        public override bool NeedsSql => pending.Check.Tree is { NeedsSql: true };

        private CompiledCheck Compiled => field ??= new(_bound, table.Spec);

        public override RowFault? Test(Datum[] row) => FaultOf(Compiled.Test(row, new(row.Length)));

        public override async ValueTask<RowFault?> TestAsync(Datum[] row, TreeEvaluation sql)
        {
            var value = await sql.EvaluateAsync(_bound.Condition, RowLayout.Of(table), row);
            return FaultOf(value.IsFalse ? _bound.Violation : null);
        }

        public override GeoError? TryAccept(out TableDescriptor next)
        {
            next = Withdraw() with { Spec = table.Spec with { Checks = table.Spec.Checks.Add(pending.Check) } };
            return null;
        }

        public override TableDescriptor Withdraw() => IndexSteps.Newer(table) with { PendingChecks = table.PendingChecks.Remove(pending) };
    }

    private sealed class DeclaredType(TableDescriptor table, PendingType pending) : NewConstraint
    {
        private readonly RowLayout _layout = RowLayout.Of(table);

        public override bool RewritesValues { get; } =
            table.Spec.Columns[table.ColumnIds.IndexOf(pending.ColumnId)] is var column
            && TypeChanges.RevealsForms(RowLayout.TypeOf(column), RowLayout.TypeOf(pending.ApplyTo(column)));

        private int Position => table.ColumnIds.IndexOf(pending.ColumnId);

        public override RowFault? Test(Datum[] row)
        {
            // Under a declared scale, a key stores no trailing zeros, and a write cannot add them.
            if (RewritesValues && _layout.KeyPositions.Contains(Position) && OutdatedColumnOf(row) is not null)
            {
                return new(
                    SqlStates.FeatureNotSupported,
                    $"would lose the trailing zeros of its key column {_layout.Column(Position).Name}: give the new type a scale");
            }

            Datum[] later = [.. row];
            later[Position] = RewritesValues ? InPresentForm(row) : row[Position];
            return FaultOf(_layout.Constraints.TestNextType(later));
        }

        public override int? OutdatedColumnOf(Datum[] row) => $"{InPresentForm(row)}" != $"{row[Position]}" ? Position : null;

        // The column may have got a default or an index meanwhile.
        public override GeoError? TryAccept(out TableDescriptor next)
        {
            var declared = pending.ApplyTo(table.Spec.Columns[Position]);
            var error = TypeChanges.TryApply(table with { PendingType = null }, Position, declared, out next);
            next = TableHistory.KeepColumns(table, next);
            return error;
        }

        public override TableDescriptor Withdraw() => IndexSteps.Newer(table) with { PendingType = null };

        private Datum InPresentForm(Datum[] row) => _layout.Types[Position].Assign(row[Position], new());
    }
}
