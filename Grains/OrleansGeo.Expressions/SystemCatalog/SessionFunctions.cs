namespace OrleansGeo.Expressions;

/// <summary>The functions that describe the server and the session.</summary>
internal static class SessionFunctions
{
    public const string ExportSnapshot = "pg_export_snapshot";

    /// <summary>The setting with the timestamp at which a transaction reads.</summary>
    public const string SystemTime = "geo.system_time";

    private const FunctionTraits ReadsSession = FunctionTraits.ReadsSession;

    public static void AddTo(FunctionCatalog catalog)
    {
        var (name, text) = (SqlType.Identifier, SqlType.Text);
        var version = SqlValue.Text($"PostgreSQL 15.0 (OrleansGeo {typeof(SessionFunctions).Assembly.GetName().Version!.ToString(3)})");
        catalog.Add("version", [], text, _ => version, FunctionTraits.Stable);
        catalog.Add("current_database", [], name, call => SqlValue.Text(call.Context.Database), ReadsSession);
        catalog.Add("current_user", [], name, call => SqlValue.Text(call.Context.User), ReadsSession);
        catalog.Add("pg_get_userbyid", [SqlType.Oid], name, call => SqlValue.Text(
            call[0].AsInt64 == BuiltInObjects.RoleOid ? call.Context.User : $"unknown (OID={call[0].AsInt64})"), ReadsSession);
        catalog.Add("current_setting", [text], text, Setting, ReadsSession);
        catalog.Add("current_setting", [text, SqlType.Boolean], text, Setting, ReadsSession);
        catalog.Add(ExportSnapshot, [], text, Snapshot, ReadsSession);

        catalog.Add("current_schema", [], name, call => SqlValue.Text(PathOf(call.Context).FirstOrDefault()), FunctionTraits.Stable);
        catalog.Add("current_schemas", [SqlType.Boolean], name.ToArray(), Schemas, FunctionTraits.Stable);
        catalog.Add("pg_encoding_to_char", SqlType.Integer, name,
            number => SqlValue.Text(number.AsInt64 == BuiltInObjects.Utf8 ? "UTF8" : ""));
        catalog.Add("getdatabaseencoding", [], name, _ => SqlValue.Text("UTF8"), FunctionTraits.Stable);
        catalog.Add("pg_char_to_encoding", [name], SqlType.Integer, NumberOfEncoding, FunctionTraits.Stable);
    }

    /// <summary>True for a call whose result depends on the search path.</summary>
    public static bool ReadsPath(Expression node) => node is Call { Function.Name: "current_schema" or "current_schemas" };

    // A default can use the path, so a write without SQL has that of a new session. A plan for all sessions must not depend on it.
    private static ImmutableArray<string> PathOf(EvaluationContext context) => context.Catalog?.Path.Listed switch
    {
        { } listed => listed,
        null when context.ParameterCasts is null => SearchPath.Public.Listed,
        null => throw SqlException.Unsupported("the search path in this place"),
    };

    private static SqlValue NumberOfEncoding(Invocation call)
    {
        if (call[0].AsText.ToUpperInvariant() is not ("UTF8" or "UTF-8" or "UNICODE"))
        {
            throw SqlException.Unsupported($"the encoding \"{call[0].AsText}\"");
        }

        return SqlValue.Int64(BuiltInObjects.Utf8);
    }

    private static SqlValue Schemas(Invocation call)
    {
        var path = PathOf(call.Context);
        path = call[0].IsTrue && !path.Contains(BuiltInObjects.CatalogSchema) ? path.Insert(0, BuiltInObjects.CatalogSchema) : path;
        path = call[0].IsTrue && call.Context.Catalog?.Path.Temporary is { } own && !path.Contains(own) ? path.Insert(0, own) : path;
        return SqlValue.Array([.. path.Select(SqlValue.Text)]);
    }

    private static SqlValue Snapshot(Invocation call)
    {
        if (call.Context.Session?.SettingOf(SystemTime) is not [_, ..] at)
        {
            throw SqlException.Unsupported($"{ExportSnapshot} outside of a READ ONLY transaction with REPEATABLE READ or SERIALIZABLE");
        }

        return SqlValue.Text(at);
    }

    private static SqlValue Setting(Invocation call)
    {
        var value = call.Context.Session?.SettingOf(call[0].AsText);
        if (value is null && (call.Count != 2 || !call[1].IsTrue))
        {
            throw new SqlException(
                SqlStates.UndefinedObject, $"unrecognized configuration parameter \"{ValueLimits.Excerpt(call[0].AsText)}\"");
        }

        return SqlValue.Text(value);
    }
}
