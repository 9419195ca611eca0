using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Execution;

/// <summary>Computes the fragment of a read. Parameters, outer columns, now() and all else that no row changes become constants.</summary>
internal sealed class FragmentBuilder
{
    private readonly Fragment _pattern;
    private readonly Calculation _values;

    /// <summary>Prepares the fragment of a scan.</summary>
    /// <param name="scan">The scan.</param>
    /// <param name="work">The work of its replicas.</param>
    /// <param name="compile">Compiles expressions that read no row.</param>
    public FragmentBuilder(ScanNode scan, PushedWork work, Func<IEnumerable<Expression>, Calculation> compile)
    {
        var limit = work.Fragment.Order.IsEmpty ? null : work.Limit;
        List<Expression> values = [limit?.Count ?? Constant.Null, limit?.Offset ?? Constant.Null];
        _pattern = work.Fragment.Map(expression => expression.Rewrite(Lower));
        _values = compile(values);

        Expression? Lower(Expression node)
        {
            if (node is Constant || node.Contains(part => part is ColumnRef column && scan.SlotOf(column.Column) >= 0))
            {
                return node is ColumnRef own ? own with { Column = scan.SlotOf(own.Column) } : null;
            }

            values.Add(node);
            return new Parameter(values.Count - 1, node.Type);
        }
    }

    /// <summary>Returns null if a constant fails. The query reports that error if a row reaches it.</summary>
    public Fragment? Build(Frame frame)
    {
        SqlValue[] values;
        try
        {
            values = _values.Evaluate(frame, []);
        }
        catch (SqlException)
        {
            return null;
        }

        var fragment = _pattern.Map(expression =>
            expression.Rewrite(node => node is Parameter known ? new Constant(values[known.Index], known.Type) : null));
        var rows = (Int128)values[0].AsInt64 + values[1].AsInt64;
        return !values[0].IsNull && rows > 0 && rows <= Fragment.TopRowsMax
            ? fragment with { TopRows = (int)rows }
            : fragment with { Order = [] };
    }
}
