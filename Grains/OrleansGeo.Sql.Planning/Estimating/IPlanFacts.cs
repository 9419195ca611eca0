using OrleansGeo.Sql.Planning.Catalog;
using OrleansGeo.Sql.Planning.Plans;

namespace OrleansGeo.Sql.Planning.Estimating;

/// <summary>Gives the optimiser estimates about stored rows. They affect the speed of a plan, but never its result.</summary>
internal interface IPlanFacts
{
    /// <summary>Returns null if nothing is known. The optimiser asks only if it has a choice.</summary>
    TableStatistics? StatisticsOf(SqlTable table);

    /// <summary>True if each call of a scan crosses between regions.</summary>
    bool IsFar(ScanNode scan);

    /// <summary>True if the entries of its index are not enough for a scan, so that their rows are read too.</summary>
    bool LooksUpRows(ScanNode scan);
}

/// <summary>Facts without statistics, for tables nearby whose indexes have their own columns and the primary key.</summary>
internal class NoPlanFacts : IPlanFacts
{
    public virtual TableStatistics? StatisticsOf(SqlTable table) => null;

    public bool IsFar(ScanNode scan) => false;

    public bool LooksUpRows(ScanNode scan) => scan.Access.Index is { } index && !scan.Positions.All(position =>
        position == scan.Table.RowHandle || scan.Table.PrimaryKey.Contains(position) || index.Columns.Contains(new(position)));
}
