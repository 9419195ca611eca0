using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using OrleansGeo.Consensus;
using OrleansGeo.Protocol;
using OrleansGeo.Transactions;

namespace OrleansGeo.Tests.Unit.Network;

/// <summary>
/// Creates random values of any message type, and writes all public properties of a value as text. Both use reflection, so new fields and
/// cases are tested without further code.
/// </summary>
public static class AnyValue
{
    // Recursive types end at this depth. Other messages are not that deep.
    private const int DepthMax = 16;

    // A context caches without a lock.
    [ThreadStatic]
    private static NullabilityInfoContext? s_nullability;

    [ThreadStatic]
    private static int s_depth;

    private static NullabilityInfoContext Nullability => s_nullability ??= new();

    public static object Make(Type type, Prng prng)
    {
        s_depth++;
        try
        {
            var value = Simple(type, prng) ?? Composite(type, prng);
            return value is LivenessMessage { IsReply: false } beat
                ? beat with { Granted = false, RemainingMicros = 0, IsLowOnSpace = beat.Granted, ReadsPerSecond = beat.RemainingMicros }
                : value;
        }
        finally
        {
            s_depth--;
        }
    }

    public static IReadOnlyList<Type> CasesOf(Type abstractType) =>
    [
        .. abstractType.Assembly.GetTypes()
            .Where(t => t.IsSubclassOf(abstractType) && !t.IsAbstract)
            .OrderBy(t => t.Name, StringComparer.Ordinal),
    ];

    public static string Describe(object? value)
    {
        var text = new StringBuilder();
        Describe(value, text, 0);
        return text.ToString();
    }

    private static object? Simple(Type type, Prng prng)
    {
        if (type == typeof(TransactionStatus))
        {
            // A stored record never has the status Absent.
            return (TransactionStatus)prng.Between(1, 3);
        }

        if (type == typeof(ScanOperator))
        {
            // The other operators have no literal. ConditionFormatTests creates conditions with them.
            return (ScanOperator)(1 + prng.Below((int)ScanOperator.GreaterOrEqual));
        }

        if (type.IsEnum)
        {
            var values = Enum.GetValues(type);
            return values.GetValue(prng.Below(values.Length));
        }

        return type switch
        {
            _ when type == typeof(bool) => prng.Chance(0.5),
            _ when type == typeof(byte) => (byte)prng.Below(256),
            _ when type == typeof(uint) => (uint)prng.NextUInt64(),
            _ when type == typeof(int) => (int)Number(prng, int.MaxValue),
            _ when type == typeof(long) => Number(prng, long.MaxValue),
            _ when type == typeof(ulong) => prng.NextUInt64() >> prng.Below(64),
            _ when type == typeof(double) => prng.Below(1000) / 8.0,
            _ when type == typeof(string) => "é" + prng.Below(1000).ToString(CultureInfo.InvariantCulture),
            _ when type == typeof(byte[]) => Bytes(prng),
            _ when type == typeof(ReadOnlyMemory<byte>) => new ReadOnlyMemory<byte>(Bytes(prng)),
            _ when type == typeof(Key) => new Key(Bytes(prng)),
            _ when type == typeof(Datum) => prng.Chance(0.5) ? Datum.FromInt64(Number(prng, long.MaxValue)) : Datum.FromBytes(Bytes(prng)),
            _ when type == typeof(ImmutableSortedDictionary<string, string>) =>
                ImmutableSortedDictionary<string, string>.Empty.Add($"n{prng.Below(9)}", "late"),
            _ when type == typeof(TableInfo) => new TableInfo(
                prng.Below(1000), "app",
                new("t", [new("id", DatumType.String), new("n", DatumType.Int64, true)], ["id"], new TableLocality.Regional("east")),
                [1, 2], 3, "east", SurvivalGoal.Region),
            _ when type == typeof(TimeSpan) => TimeSpan.FromMilliseconds(prng.Below(1_000_000)),
            _ when type == typeof(NodeId) => new NodeId(prng.Below(1000)),
            _ when type == typeof(RowCheck) => new RowCheck(
                1 + prng.Below(9), (ScanOperator)Make(typeof(ScanOperator), prng), (Datum)Make(typeof(Datum), prng), Datum.Null),
            _ when type == typeof(WanPath) => WanPath.Add(prng.Chance(0.5) ? WanPath.Add(null, new(3), new(1)) : null, new(1), new(2)),
            _ => null,
        };
    }

    private static object Composite(Type type, Prng prng)
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new NotSupportedException($"{type} is recursive: add a case for it above");
        }

        if (Nullable.GetUnderlyingType(type) is { } inner)
        {
            return Make(inner, prng);
        }

        if (type.IsArray)
        {
            return Items(type.GetElementType()!, prng);
        }

        if (type.IsGenericType && type.GetGenericArguments() is [var item] && type.IsAssignableTo(typeof(IEnumerable)))
        {
            var array = Items(item, prng);
            return type.GetGenericTypeDefinition() == typeof(ImmutableArray<>)
                ? typeof(ImmutableCollectionsMarshal).GetMethod(nameof(ImmutableCollectionsMarshal.AsImmutableArray))!
                    .MakeGenericMethod(item).Invoke(null, [array])!
                : array;
        }

        if (type.IsAbstract)
        {
            var cases = CasesOf(type);
            return Make(cases[prng.Below(cases.Count)], prng);
        }

        return type.IsGenericType && type.GetGenericTypeDefinition() == typeof(GeoResult<>) ? Result(type, prng) : Fill(type, prng);
    }

    // Creates either a value or an error.
    private static object Result(Type type, Prng prng)
    {
        var isError = prng.Chance(0.2);
        return Activator.CreateInstance(
            type, isError ? null : Make(type.GetGenericArguments()[0], prng), isError ? Make(typeof(GeoError), prng) : null,
            Make(typeof(ResponseMeta), prng))!;
    }

    private static Array Items(Type item, Prng prng)
    {
        var array = Array.CreateInstance(item, s_depth > DepthMax ? 0 : prng.Below(4));
        for (var i = 0; i < array.Length; i++)
        {
            array.SetValue(Make(item, prng), i);
        }

        return array;
    }

    private static object Fill(Type type, Prng prng)
    {
        var constructor = type.GetConstructors().MaxBy(c => c.GetParameters().Length)
            ?? throw new NotSupportedException($"{type} has no public constructor: add a case for it above");
        // Tuples have no nullability information, and none of their items is null here.
        var isTuple = type.IsAssignableTo(typeof(ITuple)) || type.Name.StartsWith(nameof(KeyValuePair), StringComparison.Ordinal);
        var arguments = constructor.GetParameters()
            .Select(p => isTuple ? Make(p.ParameterType, prng) : MakeOrNull(Nullability.Create(p), p.ParameterType, prng));
        var made = constructor.Invoke([.. arguments]);
        var given = constructor.GetParameters().Select(p => p.Name).ToArray();
        foreach (var property in Properties(type).Where(p => p.CanWrite && !given.Contains(p.Name)))
        {
            property.SetValue(made, MakeOrNull(Nullability.Create(property), property.PropertyType, prng));
        }

        // A part that is gone has no other fields, and every other part has a descriptor. Anything else is not a valid message.
        if (type.GetProperty("Gone") is { } gone && type.GetProperty("Descriptor") is { } descriptor)
        {
            return (bool)gone.GetValue(made)! ? Gone(type, made) : Whole(descriptor, made, prng);
        }

        return made;
    }

    private static object Gone(Type type, object part)
    {
        var gone = Activator.CreateInstance(type)!;
        foreach (var property in type.GetProperties().Where(p => p.Name is "Gone" or "Range" or "Snapshot" or "Path"))
        {
            property.SetValue(gone, property.GetValue(part));
        }

        return gone;
    }

    private static object Whole(PropertyInfo descriptor, object part, Prng prng)
    {
        descriptor.SetValue(part, Make(descriptor.PropertyType, prng));
        return part;
    }

    private static object? MakeOrNull(NullabilityInfo info, Type type, Prng prng) =>
        info.WriteState == NullabilityState.Nullable && prng.Chance(0.3) ? null : Make(type, prng);

    private static IEnumerable<PropertyInfo> Properties(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance).OrderBy(p => p.Name, StringComparer.Ordinal);

    private static long Number(Prng prng, long max)
    {
        var size = prng.Below(max) >> prng.Below(63);
        return prng.Chance(0.2) ? -size : size;
    }

    private static byte[] Bytes(Prng prng)
    {
        var bytes = new byte[prng.Chance(0.1) ? 0 : prng.Below(40)];
        prng.Fill(bytes);
        return bytes;
    }

    private static void Describe(object? value, StringBuilder text, int depth)
    {
        switch (value)
        {
            case null:
                text.AppendLine("null");
                return;
            case ReadOnlyMemory<byte> memory:
                text.AppendLine($"0x{Convert.ToHexStringLower(memory.Span)}");
                return;
            case byte[] bytes:
                text.AppendLine($"0x{Convert.ToHexStringLower(bytes)}");
                return;
            case WanPath path:
                text.AppendLine(string.Join(' ', path.ToList().Select(h => $"{h.From}>{h.To}")));
                return;
            case LivenessMessage { IsReply: false } beat:
                // The golden files name these two fields of a heartbeat like those that a reply has in their place.
                value = beat with { Granted = beat.IsLowOnSpace, RemainingMicros = beat.ReadsPerSecond };
                break;
            case ITuple tuple:
                text.AppendLine("()");
                for (var i = 0; i < tuple.Length; i++)
                {
                    text.Append(' ', depth * 2).Append("- ");
                    Describe(tuple[i], text, depth + 1);
                }

                return;
            case IEnumerable items and not string:
                text.AppendLine("[]");
                foreach (var item in items)
                {
                    text.Append(' ', depth * 2).Append("- ");
                    Describe(item, text, depth + 1);
                }

                return;
        }

        // A node must read the report of a build whose version it does not know.
        var type = value.GetType();
        if (type.IsEnum && value is not ClusterVersion && !Enum.IsDefined(type, value))
        {
            throw new InvalidOperationException($"{type.Name} has no value {value}");
        }

        if (value is IFormattable or string or bool or Key or HlcTimestamp or Datum || type.IsEnum)
        {
            text.AppendLine(value.ToString());
            return;
        }

        text.AppendLine(type.Name);
        foreach (var property in Properties(type).Where(p => p.CanWrite))
        {
            text.Append(' ', depth * 2).Append(property.Name).Append(": ");
            Describe(property.GetValue(value), text, depth + 1);
        }
    }
}
