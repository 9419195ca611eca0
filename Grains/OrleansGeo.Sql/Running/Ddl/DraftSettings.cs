using OrleansGeo.Sql.Catalog;

namespace OrleansGeo.Sql.Running;

/// <summary>Tells whether ALTER DATABASE … SET can be a step of a transaction.</summary>
internal static class DraftSettings
{
    /// <summary>False until all nodes read the settings in a draft, and in the default database while no record can own a draft.</summary>
    /// <exception cref="StoreFailedException">The version of the cluster could not be read.</exception>
    public static async ValueTask<bool> ArePossibleAsync(GatewayServices core, RequestState scope, string database)
    {
        if (database == CatalogSnapshot.DefaultDatabase && !core.View.Databases.ContainsKey(database))
        {
            return false;
        }

        var refusal = await core.RequireVersionAsync(scope, ClusterVersion.Fourth, "a transaction changes a setting of a database", "sql");
        if (refusal is not null && !SqlErrors.AwaitsUpgrade(refusal))
        {
            throw new StoreFailedException(refusal);
        }

        return refusal is null;
    }
}
