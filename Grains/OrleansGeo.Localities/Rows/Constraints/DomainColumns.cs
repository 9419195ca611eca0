using OrleansGeo.Expressions;

namespace OrleansGeo.Localities;

/// <summary>The constraints and the default that a column gets from its domain. Pure.</summary>
internal static class DomainColumns
{
    public static DomainType? DomainOf(ColumnSpec column) => TypeRecords.In(column)?.Domain;

    /// <summary>Returns the default of the domain of a column that has none of its own; otherwise null.</summary>
    public static DomainRule? DefaultOf(ColumnSpec column) =>
        column is { Default: null or { IsNull: true }, DefaultFunction: null, Sequence: null, GeneratedAs: null }
            ? DomainOf(column)?.Rules.Default
            : null;

    /// <summary>Returns the constraints of the domain of a column as checks of its table, so that every write obeys them.</summary>
    public static IEnumerable<BoundCheck> ChecksOf(ColumnSpec column, int position)
    {
        if (DomainOf(column) is not { } domain)
        {
            yield break;
        }

        var value = new ColumnRef(position, RowLayout.TypeOf(column).Sql);
        if (domain.RefusesNull)
        {
            yield return new(domain.Identity.Name, new Not(new IsNull(value)))
            {
                Violation = new(SqlStates.NotNullViolation, column.Name, null)
                {
                    Message = $"domain {domain.Identity.Display} does not allow null values",
                },
            };
        }

        foreach (var check in domain.AllChecks)
        {
            yield return new(check.Name, check.Bound.Rewrite(node => node is ColumnRef ? value : null));
        }
    }

    /// <summary>False if the domain of a new column computes its values in the existing rows, or may refuse them.</summary>
    public static bool FitsExistingRows(ColumnSpec column)
    {
        if (DomainOf(column) is not { } domain)
        {
            return true;
        }

        try
        {
            domain.Check(RowLayout.TypeOf(column).ToSql(column.Default ?? Datum.Null, new()));
            return column.DefaultFunction is null && DefaultOf(column) is null;
        }
        catch (SqlException)
        {
            return false;
        }
    }
}
