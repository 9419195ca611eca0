using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>A way to read a table.</summary>
/// <param name="Sorted">The number of the first wanted sort keys that the rows follow.</param>
internal sealed record Access(AccessPath Path, int Sorted)
{
    /// <summary>Whether each span has at most one row.</summary>
    public bool IsUniqueMatch { get; init; }

    public bool IsOneRow => IsUniqueMatch && Path.Prefix.All(static condition => condition.IsSingleValue);
}

/// <summary>Finds the spans and the order that the primary key and each index offer for some conditions.</summary>
internal sealed class AccessPaths
{
    private const int HintsMax = 8;

    private readonly ScanNode _scan;
    private readonly SqlTable _table;
    private readonly List<Expression> _conjuncts;
    private readonly KeyConditions _finder;
    private readonly List<KeyCondition> _conditions;

    public AccessPaths(ScanNode scan, List<Expression> conjuncts)
    {
        (_scan, _table, _conjuncts, _finder) = (scan, scan.Table, conjuncts, new(scan));
        _conditions = [.. conjuncts.SelectMany(_finder.Find)];
    }

    public IReadOnlyList<KeyCondition> Conditions => _conditions;

    /// <summary>True if a unique value leaves at most one row.</summary>
    public bool HasOneRow => Find([]).Any(static access => access.IsOneRow);

    private Implication Known => field ??= new(_conjuncts);

    /// <summary>Returns each way that finds all rows which meet the conditions. The primary key comes first.</summary>
    public IEnumerable<Access> Find(ImmutableArray<SortKey> order) =>
        _table.Indexes.Where(HasAllRows).Prepend(null).Select(index => Through(index, order));

    /// <summary>Returns the way through an index that has all needed rows, or for null through the primary key.</summary>
    public Access Through(SqlIndex? index, ImmutableArray<SortKey> order)
    {
        var key = _table.KeyOf(index);
        ImmutableArray<KeyCondition> prefix =
            [.. key.Select(FindEquality).TakeWhile(equality => equality is not null).OfType<KeyCondition>()];
        var bounds = _conditions.Where(item => prefix.Length < key.Length && item.Column == key[prefix.Length] && !item.Column.IsDerived);

        // A subquery in a hint would run although no row may need it.
        var hints = _conditions.Except([.. prefix, .. bounds])
            .Where(item => item.Column.IsPlain && !item.MatchesNull && !item.Values.Any(value => value.HasSubquery()));
        var path = new AccessPath(index, prefix, [.. bounds], [.. hints.Take(HintsMax)], ReadOrder.Any)
        {
            NotNull = prefix.Length < key.Length && !bounds.Any() ? FindNotNull(key[prefix.Length]) : null,
        };
        var access = new Access(path, Sorted: 0) { IsUniqueMatch = IsUniqueMatch(path) };
        return access.IsOneRow ? access with { Sorted = order.Length }
            : prefix.All(condition => condition.IsSingleValue) && !key.Any(column => column.IsDerived) ? MatchOrder(access, key, order)
            : access;
    }

    private bool HasAllRows(SqlIndex index) => index.Predicate is null || Known.Proves(_scan.WithOwnColumns(index.Predicate));

    private bool IsUniqueMatch(AccessPath path) => path.Index?.IsUnique != false && !path.Prefix.IsEmpty
        && path.Prefix.Length == _table.KeyOf(path.Index).Length
        && (path.Index is { NullsNotDistinct: true } || !path.Prefix.Any(condition => condition.MatchesNull));

    private KeyCondition? FindEquality(SqlIndexColumn column) =>
        _conditions.Where(item => item.Column == column && item.Comparison == KeyComparison.Equal).MinBy(item => !item.IsSingleValue);

    private Expression? FindNotNull(SqlIndexColumn part) => !part.IsNullableIn(_table) || part.IsDerived ? null
        : _conjuncts.Find(item => item is Not { Operand: IsNull { Operand: var value } } && _finder.PartsOf(value).Contains(part));

    private Access MatchOrder(Access access, ImmutableArray<SqlIndexColumn> key, ImmutableArray<SortKey> order)
    {
        var (path, next, sorted) = (access.Path, access.Path.Prefix.Length, 0);
        foreach (var wanted in order)
        {
            var parts = _finder.PartsOf(wanted.Value);
            if (!key.Take(next).Any(parts.Contains))
            {
                if (next == key.Length || !parts.Contains(key[next])
                    || wanted.Value.Type is { Collation.Order: not null } or { Behavior.HasUnorderedKeys: true })
                {
                    break;
                }

                var stored = path.Index?.OrderAt(next) ?? default;
                var direction = wanted.Descending == stored.IsDescending ? ReadOrder.Forward : ReadOrder.Backward;
                var readsNullsFirst = stored.HasNullsLast == (direction == ReadOrder.Backward);
                var movesNulls = wanted.NullsFirst != readsNullsFirst && CanBeNull(wanted.Value, key[next]);
                if (path.Order != ReadOrder.Any && (path.Order != direction || movesNulls))
                {
                    break;
                }

                (path, next) = (path with { Order = direction, MovesNulls = path.MovesNulls || movesNulls }, next + 1);
            }

            sorted++;
        }

        var hasNoTies = next == key.Length && next > 0 && path.Index?.IsUnique != false
            && (path.Index is { NullsNotDistinct: true } || !key.Any(item => item.IsNullableIn(_table)));
        return access with { Path = path, Sorted = hasNoTies ? order.Length : sorted };
    }

    /// <summary>False if a part of an index has no null in the rows that pass the conjuncts.</summary>
    public bool CanBeNull(Expression value, SqlIndexColumn part) => part.IsNullableIn(_table) && (value is ColumnRef column
        ? !_conjuncts.Exists(conjunct => conjunct.RejectsNulls([column.Column]))
        : !Known.Proves(new Not(new IsNull(value))));
}
