using OrleansGeo.Sql.Planning.Optimizing;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>The column of a table from which a column of a plan has its values.</summary>
/// <param name="Scan">The scan of the table.</param>
/// <param name="Position">The position in the table.</param>
/// <param name="IsFixed">Whether the filter of the scan leaves only one value.</param>
/// <param name="Filter">The conjuncts of that filter.</param>
internal readonly record struct ColumnOrigin(ScanNode Scan, int Position, bool IsFixed, List<Expression> Filter);

/// <summary>Follows the columns of a statement back to their tables.</summary>
internal sealed class ColumnOrigins
{
    private const int StepsMax = 32;

    private readonly Dictionary<int, ColumnOrigin> _stored = [];
    private readonly Dictionary<int, (int Column, Expression Value)> _copied = [];
    private readonly Dictionary<int, PlanNode> _definitions = [];

    public ColumnOrigins(PlanNode root)
    {
        // Parents come first, so a filter precedes its scan, and a definition its readers.
        foreach (var node in root.Descendants())
        {
            if (node.AsTable() is var (scan, conjuncts))
            {
                Add(scan, conjuncts);
            }
            else if (node is WithNode with)
            {
                _definitions[with.Id] = with.Definition;
            }

            foreach (var (column, value) in CopiesOf(node))
            {
                if (value.FindColumns() is [var source] && source.Column != column.Id)
                {
                    _copied.TryAdd(column.Id, (source.Column, value));
                }
            }
        }
    }

    /// <summary>Returns null for a column that is computed from several others, or comes from no table.</summary>
    public ColumnOrigin? Of(int column)
    {
        for (var step = 0; step < StepsMax && !_stored.ContainsKey(column) && _copied.TryGetValue(column, out var source); step++)
        {
            column = source.Column;
        }

        return _stored.TryGetValue(column, out var origin) ? origin : null;
    }

    /// <summary>Returns a value as it is computed from the positions of a table. All its columns must have their origin there.</summary>
    public Expression InTable(Expression value) => value.Rewrite(node => node is not ColumnRef column ? null
        : _stored.TryGetValue(column.Column, out var origin) ? column with { Column = origin.Position }
        : InTable(_copied[column.Column].Value));

    /// <summary>Returns the plan of a common table, or null.</summary>
    public PlanNode? DefinitionOf(CteScanNode scan) => _definitions.GetValueOrDefault(scan.Id);

    private IEnumerable<Projection> CopiesOf(PlanNode node) => node switch
    {
        ProjectNode project => project.Items,
        AggregateNode aggregate => aggregate.Keys,
        CteScanNode scan when DefinitionOf(scan) is { } definition =>
            scan.Output.Zip(definition.Columns, static (own, source) => new Projection(own, source.Reference)),
        _ => [],
    };

    private void Add(ScanNode scan, List<Expression> conjuncts)
    {
        var finder = new KeyConditions(scan);
        var equal = conjuncts.SelectMany(finder.Find).Where(static one => one.IsSingleValue).Select(static one => one.Column.Column)
            .ToHashSet();
        foreach (var (column, position) in scan.Output.Zip(scan.Positions))
        {
            _stored.TryAdd(column.Id, new(scan, position, equal.Contains(position), conjuncts));
        }
    }
}
