using OrleansGeo.Primitives;
using OrleansGeo.Sql.Planning.Plans;
using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql.Planning.Binding;

/// <summary>The join of the source of a MERGE with its target. It keeps rows without a match only if a clause can write for them.</summary>
internal sealed class MergeJoin
{
    private readonly WriteTarget _target;
    private readonly bool _keepsSource;

    // A column that is null only for a row of the target without a match; null if the join has no such rows.
    private readonly ColumnRef? _sourceMarker;

    public MergeJoin(MergeSyntax syntax, WriteTarget target)
    {
        var scope = target.Scope;
        var writing = syntax.Clauses.RemoveAll(clause => clause.Action is null);
        (_target, _keepsSource) = (target, writing.Any(clause => clause.Match == MergeMatch.OnlySource));
        Stored = Read(writing);
        var source = FromBinder.Bind(syntax.Source, scope);
        BindingBudget.CheckTables(source.TableCount + 1, "USING", syntax.Source.Offset);
        Source = source.Relations;
        var both = JoinBinder.Concatenate(Source, [target.Expose(Stored)], syntax.Source.Offset);
        var on = ExpressionBinder.BindCondition(syntax.On, scope with { Relations = both, Clause = Clause.On }, "ON");
        if (!writing.Any(clause => clause.Match == MergeMatch.OnlyTarget))
        {
            Plan = new JoinNode(_keepsSource ? JoinKind.Left : JoinKind.Inner, source.Plan, Stored.Scan, on);
            return;
        }

        var marker = scope.AddColumn("present", SqlType.Boolean);
        var marked = new ProjectNode(source.Plan, [.. source.Plan.Columns.Select(Projection.Keep), new(marker, Constant.True)]);
        Plan = new JoinNode(_keepsSource ? JoinKind.Full : JoinKind.Right, marked, Stored.Scan, on);
        Source = [.. Source.Select(relation => relation with { IsOptional = true })];
        _sourceMarker = marker.Reference;
    }

    public PlanNode Plan { get; }

    public StoredRow Stored { get; }

    public ImmutableArray<Relation> Source { get; }

    /// <summary>Returns the scope of a clause, which sees only the sides that its rows have.</summary>
    public Scope ScopeOf(MergeMatch match) => _target.Scope with
    {
        Relations = match switch
        {
            MergeMatch.OnlySource => Source,
            MergeMatch.OnlyTarget => [_target.Expose(Stored)],
            _ => Source.Add(_target.Expose(Stored)),
        },
    };

    /// <summary>Returns an expression that evaluates only the value for the kind of the row.</summary>
    public Expression Choose(Func<MergeMatch, Expression> valueOf)
    {
        var value = valueOf(MergeMatch.Both);
        value = _sourceMarker is null ? value : WritePlan.Choose(new IsNull(_sourceMarker), valueOf(MergeMatch.OnlyTarget), value);
        return _keepsSource ? WritePlan.Choose(new IsNull(Stored.Handle), valueOf(MergeMatch.OnlySource), value) : value;
    }

    // The read may lock a row before its clause is known. So it takes the weakest lock that a clause needs, and the write adds the rest.
    private StoredRow Read(ImmutableArray<MergeClauseSyntax> writing)
    {
        var updates = writing.Any(clause => clause.Action is UpdateSyntax);
        var stored = _target.Read(updates ? LockStrength.NoKeyUpdate : LockStrength.Update);
        var locking = updates || writing.Any(clause => clause.Action is DeleteSyntax) ? RowLocking.Wait : RowLocking.None;
        return stored with { Plan = stored.Scan with { Locking = locking, PrefersLookup = true } };
    }
}
