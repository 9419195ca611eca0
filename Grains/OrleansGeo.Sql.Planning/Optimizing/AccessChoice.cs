using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Optimizing;

/// <summary>A guess at the number of rows, from the fewest to the most.</summary>
internal enum Reach
{
    One,

    /// <summary>The rows of some keys, or a list in the statement.</summary>
    Few,
    Range,

    /// <summary>The rows of a full scan that equal a value.</summary>
    Matched,
    Filtered,
    All,
}

/// <summary>A way to read a table, and its merits.</summary>
/// <param name="Sorted">The number of the first wanted sort keys that the rows follow.</param>
internal sealed record Access(AccessPath Path, Reach Reach, int Sorted);

/// <summary>
/// Chooses between the primary key and the indexes: a full unique match, else the longest prefix of equalities and a range, else an index
/// in the requested order. It prefers the primary key in a tie.
/// </summary>
internal sealed class AccessChoice
{
    private const int HintsMax = 8;

    private readonly SqlTable _table;
    private readonly List<Expression> _conjuncts;
    private readonly KeyConditions _finder;
    private readonly List<KeyCondition> _conditions;

    private AccessChoice(ScanNode scan, List<Expression> conjuncts)
    {
        (_table, _conjuncts, _finder) = (scan.Table, conjuncts, new(scan));
        _conditions = [.. conjuncts.SelectMany(_finder.Find)];
    }

    public static Access Choose(ScanNode scan, List<Expression> conjuncts, ImmutableArray<SortKey> order)
    {
        var choice = new AccessChoice(scan, conjuncts);
        return scan.Table.Indexes.Prepend(null).Select(index => choice.Try(index, order)).MaxBy(access =>
            (access.Reach == Reach.One, choice.IsUniqueMatch(access.Path),
            access.Path.Prefix.Length, !access.Path.Bounds.IsEmpty, access.Sorted))!;
    }

    private bool IsUniqueMatch(AccessPath path) => path.Index?.IsUnique != false && !path.Prefix.IsEmpty
        && path.Prefix.Length == _table.KeyOf(path.Index).Length && path.Prefix.All(condition => condition.Form != KeyForm.Null);

    private Access Try(SqlIndex? index, ImmutableArray<SortKey> order)
    {
        var key = _table.KeyOf(index);
        ImmutableArray<KeyCondition> prefix =
            [.. key.Select(FindEquality).TakeWhile(equality => equality is not null).OfType<KeyCondition>()];
        var bounds = _conditions.Where(item => prefix.Length < key.Length && item.Column == key[prefix.Length] && !item.Column.IsDerived);

        // A subquery in a hint would run although no row may need it.
        var hints = _conditions.Except([.. prefix, .. bounds])
            .Where(item => !item.Column.IsDerived && item.Form != KeyForm.Null && !item.Values.Any(value => value.HasSubquery()));
        var path = new AccessPath(index, prefix, [.. bounds], [.. hints.Take(HintsMax)], ReadOrder.Any);
        var isOneSpan = prefix.All(condition => condition.IsSingleValue);
        var reach = IsUniqueMatch(path) && isOneSpan ? Reach.One
            : prefix.Any(condition => condition.Form != KeyForm.Null) ? Reach.Few
            : !path.IsFullScan ? Reach.Range
            : _conditions.Exists(item => item.Comparison == KeyComparison.Equal && item.Form != KeyForm.Null) ? Reach.Matched
            : _conjuncts.Count > 0 ? Reach.Filtered : Reach.All;
        return reach == Reach.One ? new(path, reach, order.Length)
            : isOneSpan && !key.Any(column => column.IsDerived) ? MatchOrder(new(path, reach, 0), key, order) : new(path, reach, 0);
    }

    private KeyCondition? FindEquality(SqlIndexColumn column) =>
        _conditions.Where(item => item.Column == column && item.Comparison == KeyComparison.Equal).MinBy(item => !item.IsSingleValue);

    private Access MatchOrder(Access access, ImmutableArray<SqlIndexColumn> key, ImmutableArray<SortKey> order)
    {
        var (path, next, sorted) = (access.Path, access.Path.Prefix.Length, 0);
        foreach (var wanted in order)
        {
            if (_finder.PositionOf(wanted.Value) is not { } position
                || wanted.Value.Type is { IsJson: true } or { Kind: TypeKind.Array } or { Collation.Order: not null })
            {
                break;
            }

            if (!key.Take(next).Contains(new(position)))
            {
                var direction = wanted.Descending ? ReadOrder.Backward : ReadOrder.Forward;
                var movesNulls = wanted.NullsFirst == wanted.Descending && CanBeNull((ColumnRef)wanted.Value, position);
                if (next == key.Length || key[next].Column != position
                    || (path.Order != ReadOrder.Any && (path.Order != direction || movesNulls)))
                {
                    break;
                }

                (path, next) = (path with { Order = direction, MovesNulls = path.MovesNulls || movesNulls }, next + 1);
            }

            sorted++;
        }

        var hasNoTies = next == key.Length && next > 0 && path.Index?.IsUnique != false
            && !key.Any(item => _table.Columns[item.Column].IsNullable);
        return access with { Path = path, Sorted = hasNoTies ? order.Length : sorted };
    }

    private bool CanBeNull(ColumnRef column, int position) =>
        _table.Columns[position].IsNullable && !_conjuncts.Exists(conjunct => conjunct.RejectsNulls([column.Column]));
}
