using System.Text.Json;

namespace OrleansGeo.Expressions;

/// <summary>The table functions that return records.</summary>
internal static class RecordFunctions
{
    /// <summary>Drivers read the columns of keys with it.</summary>
    public const string ExpandArray = "information_schema._pg_expandarray";

    public static void AddTo(FunctionCatalog catalog)
    {
        var numbered = new RecordShape([new("x", SqlType.AnyElement), new("n", SqlType.Integer)]).ToType();
        catalog.AddTable(ExpandArray, [SqlType.AnyArray], numbered, static call => call[0].AsArray
            .Select((element, index) => RecordValue.Create(call.ResultType.Shape!, [element, SqlValue.Int64(index + 1)])));
        foreach (var type in (SqlType[])[SqlType.Json, SqlType.Jsonb])
        {
            catalog.Add(new TableFunction(
                $"{type.ShortName}_to_record", [type], SqlType.Record, FunctionTraits.Stable | FunctionTraits.AcceptsNulls,
                static call => [call[0].IsNull ? default : RecordOf(Read(call), call)]));
            catalog.Add(new TableFunction($"{type.ShortName}_to_recordset", [type], SqlType.Record, FunctionTraits.Stable, RecordsOf));
        }
    }

    /// <summary>Adds a function that returns the key and the value of each member of a JSON object.</summary>
    public static void AddMembers(
        FunctionCatalog catalog, string name, SqlType json, SqlType value, Func<SqlValue, IEnumerable<(string Key, SqlValue Value)>> list)
    {
        var shape = new RecordShape([new("key", SqlType.Text), new("value", value)]);
        catalog.AddTable(name, [json], shape.ToType(), call =>
            list(call[0]).Select(member => RecordValue.Create(shape, [SqlValue.Text(member.Key), member.Value])));
    }

    // The parts of the text of a jsonb are the texts of its parts, so one reader serves both types.
    private static JsonElement Read(Invocation call)
    {
        SqlException.UnsupportedIf(call.ResultType.Shape is null, "a function that returns record without a column definition list");
        return VerbatimJsonFunctions.Read(SqlValue.Text(call.TypeOf(0).Format(call[0])));
    }

    private static IEnumerable<SqlValue> RecordsOf(Invocation call)
    {
        if (Read(call) is not { ValueKind: JsonValueKind.Array } array)
        {
            throw new SqlException(SqlStates.InvalidParameterValue, "a set of records needs a JSON array of objects");
        }

        return array.EnumerateArray().Select(element => RecordOf(element, call));
    }

    private static SqlValue RecordOf(JsonElement node, Invocation call)
    {
        SqlException.ThrowIf(node.ValueKind != JsonValueKind.Object, SqlStates.InvalidParameterValue, "a record needs a JSON object");
        var members = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (var member in node.EnumerateObject())
        {
            members[member.Name] = member.Value;
        }

        var shape = call.ResultType.Shape!;
        return RecordValue.Create(
            shape, [.. shape.Fields.Select(field => FieldOf(members.GetValueOrDefault(field.Name), field.Type, call.Context))]);
    }

    private static SqlValue FieldOf(JsonElement node, SqlType type, EvaluationContext context)
    {
        var value = ValueOf(node, type.WithoutDomain, context);
        context.Spend(type.Domain?.Check(value) ?? 0);
        return value;
    }

    private static SqlValue ValueOf(JsonElement node, SqlType type, EvaluationContext context) => node.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => default,
        JsonValueKind.String => context.ParseBounded(type, type.IsJson ? JsonText.Quote(node.GetString()!) : node.GetString()!),
        JsonValueKind.Array when type.Element is { } element => ArrayOf(node, element, context),
        _ when type.Element is not null =>
            throw new SqlException(SqlStates.InvalidTextRepresentation, $"a value of the type {type.Name} needs a JSON array"),
        _ => context.ParseBounded(type, node.GetRawText()),
    };

    // PostgreSQL takes the number of dimensions from the first element.
    private static SqlValue ArrayOf(JsonElement node, SqlType type, EvaluationContext context)
    {
        if (ValueLimits.CheckArrayLength(node.GetArrayLength()) > 0 && node[0].ValueKind == JsonValueKind.Array)
        {
            throw SqlException.Unsupported("an array of more than one dimension");
        }

        var work = 0L;
        return SqlValue.Array([.. node.EnumerateArray().Select(element =>
        {
            // A short text such as 1e100000 can be a large value.
            var value = ValueOf(element, type, context);
            work += value.WorkBytes;
            ValueLimits.CheckArrayWork(work);
            return value;
        })]);
    }
}
