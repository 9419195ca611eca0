using System.Reflection;
using OrleansGeo.Tests.Unit.Network;
using OrleansGeo.Wire;

namespace OrleansGeo.Tests.Unit.Parsers;

/// <summary>Creates random requests to a store in another process, and its answers.</summary>
internal static class StoreSamples
{
    /// <summary>All operations of a store, sorted by name. Obsolete overloads send the same requests.</summary>
    public static IReadOnlyList<MethodInfo> Operations { get; } =
    [
        .. typeof(IGeoStore).GetMethods().Where(static method => !method.IsDefined(typeof(ObsoleteAttribute)))
            .OrderBy(static method => method.Name, StringComparer.Ordinal),
    ];

    /// <summary>Returns the encoding of a random request.</summary>
    public static (StoreArea Area, byte[] Bytes) Request(MethodInfo operation, Prng prng)
    {
        var store = new RecordingStore();
        Call(store, operation, prng);
        return (store.Area, store.Last ?? throw new InvalidOperationException($"{operation.Name} sent nothing"));
    }

    /// <summary>Returns the error of a request whose answer cannot be read.</summary>
    public static GeoError ErrorWithoutAnswer(MethodInfo operation, Prng prng) => ErrorOf(Call(new RecordingStore(), operation, prng));

    /// <summary>Returns the error with which a store refuses a request whose timeout is zero.</summary>
    public static GeoError ErrorWithoutTime(IGeoStore store, MethodInfo operation) =>
        ErrorOf(Call(store, operation, new(1), new(TimeSpan.Zero)));

    /// <summary>Returns the encoded answer of a node with the given store.</summary>
    public static byte[] Answer(IGeoStore store, (StoreArea Area, byte[] Bytes) request) =>
        StoreWire.AnswerAsync(store, request.Area, request.Bytes, CancellationToken.None).GetAwaiter().GetResult();

    private static GeoError ErrorOf(object call)
    {
        var result = call.GetType().GetProperty(nameof(Task<>.Result))!.GetValue(call)!;
        return (GeoError)result.GetType().GetProperty(nameof(GeoResult<>.Error))!.GetValue(result)!;
    }

    private static object Call(IGeoStore store, MethodInfo operation, Prng prng, RequestOptions? options = null) => operation.Invoke(
        store,
        [
            .. operation.GetParameters().Select(static parameter => parameter.ParameterType)
                .Select(type => type == typeof(RequestOptions) && options is not null ? options : Argument(type, prng)),
        ])!;

    private static object? Argument(Type type, Prng prng) =>
        type == typeof(CancellationToken) ? CancellationToken.None
        : type == typeof(RequestOptions) ? new RequestOptions(TimeSpan.FromTicks(prng.Below(1 << 30)), "key", null) { Region = "east" }
        : type == typeof(ReadBound) ? ReadBound.Strong
        : type == typeof(TableRef?) ? new TableRef("a", "b")
        : type == typeof(TableSpec) ? new TableSpec("t", [new("id", DatumType.String)], ["id"], new TableLocality.Regional("east"))
        : type == typeof(DatabaseSpec) ? new DatabaseSpec("d", "east", ["east", "west"]) { SuperRegions = [new("all", ["east"])] }
        : type == typeof(TableChange) ? new TableChange([new("n", DatumType.Int64, true, Datum.FromInt64(3))])
        : type == typeof(TableMove) ? new TableMove(new TableLocality.Regional("west"))
        : type == typeof(ImmutableArray<Datum>?) ? ImmutableArray.Create(Datum.FromInt64(7))
        : AnyValue.Make(type, prng);
}

/// <summary>Keeps the request instead of sending it, and returns the given answer.</summary>
internal sealed class RecordingStore : RemoteGeoStore
{
    public byte[]? Last { get; private set; }

    public StoreArea Area { get; private set; }

    public byte[] Answer { get; init; } = [];

    protected override Task<byte[]> SendAsync(StoreArea area, string subject, byte[] request, CancellationToken cancellation)
    {
        (Area, Last) = (area, request);
        return Task.FromResult(Answer);
    }
}

/// <summary>Answers every operation with a random result of the correct type.</summary>
public class AnyStore : DispatchProxy
{
    private Prng _prng = new(1);

    internal static IGeoStore Make(Prng prng)
    {
        var store = Create<IGeoStore, AnyStore>();
        ((AnyStore)store)._prng = prng;
        return store;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var type = targetMethod!.ReturnType.GetGenericArguments()[0];
        return typeof(Task).GetMethod(nameof(Task.FromResult))!.MakeGenericMethod(type).Invoke(null, [AnyValue.Make(type, _prng)]);
    }
}
