namespace OrleansGeo.Expressions;

/// <summary>The functions for a tenant. They take its table, and its primary key as a string or an array of strings.</summary>
internal static class TenantFunctions
{
    public const string Show = "geo_show_tenant";
    public const string Export = "geo_export_tenant";
    public const string Changes = "geo_tenant_changes";
    public const string Restore = "geo_restore_tenant";
    public const string Erase = "geo_erase";

    public static bool Has(string name) => name is Show or Export or Changes or Restore or Erase;

    public static void AddTo(FunctionCatalog catalog)
    {
        foreach (var key in (SqlType[])[SqlType.Text, SqlType.Text.ToArray()])
        {
            Add(Show, [SqlType.RegClass, key], SqlType.Json);
            Add(Export, [SqlType.RegClass, key], SqlType.Json.ToArray());
            Add(Export, [SqlType.RegClass, key, SqlType.TimestampTz], SqlType.Json.ToArray());
            Add(Changes, [SqlType.RegClass, key, SqlType.Text], SqlType.Json);
            Add(Restore, [SqlType.RegClass, key, SqlType.TimestampTz], SqlType.Json);
            Add(Erase, [SqlType.RegClass, key], SqlType.Text);
        }

        void Add(string name, ImmutableArray<SqlType> parameters, SqlType result) => catalog.Add(
            new GatewayFunction(name, parameters, result, hasEffects: name is Restore or Erase, FunctionTraits.ReadsDefinitions));
    }
}
