using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace OrleansGeo.Cli.Moving.Target;

/// <summary>A row of the table of a <see cref="MoveState"/>.</summary>
internal sealed record StateRecord(string Kind, string Name, string Value)
{
    /// <summary>The kind of the rows that a move has once.</summary>
    public const string Move = "move";

    /// <summary>The kind of the pieces of the plan.</summary>
    public const string Plan = "plan";

    /// <summary>The kind of the rows with a <see cref="TableProgress"/>.</summary>
    public const string Table = "table";

    /// <summary>The kind of the rows with a <see cref="KeyRange"/>.</summary>
    public const string Range = "range";

    /// <summary>Returns a row with a value in JSON, which has only characters of ASCII.</summary>
    public static StateRecord Of<T>(string kind, string name, T? value) => new(kind, name, JsonSerializer.Serialize(value, InfoOf<T>()));

    /// <summary>Reads the value of <see cref="Of"/>.</summary>
    public T? Read<T>() => JsonSerializer.Deserialize(Value, InfoOf<T>());

    private static JsonTypeInfo<T?> InfoOf<T>() => (JsonTypeInfo<T?>)StateJson.Default.GetTypeInfo(typeof(T))!;
}

[JsonSerializable(typeof(MovePlan))]
[JsonSerializable(typeof(TableProgress))]
[JsonSerializable(typeof(KeyRange))]
[JsonSerializable(typeof(AppliedTransaction))]
[JsonSerializable(typeof(MoveEnd))]
internal sealed partial class StateJson : JsonSerializerContext;
