using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace OrleansGeo.Tables.Mapping;

/// <summary>Decides which types are stored as JSON without an attribute: lists and objects that are read as they were written.</summary>
internal static class JsonShapes
{
    private const BindingFlags Members = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    /// <summary>The options of json columns. They store members in sorted order, so a type discriminator need not be the first.</summary>
    public static JsonSerializerOptions Options { get; } = new(JsonSerializerOptions.Web) { AllowOutOfOrderMetadataProperties = true };

    /// <summary>The options for types without an attribute. They refuse objects of derived classes, which would lose members.</summary>
    public static JsonSerializerOptions StrictOptions { get; } =
        new(Options) { TypeInfoResolver = Options.TypeInfoResolver!.WithAddedModifier(RefuseDerived) };

    /// <summary>Returns the reason why a type is not stored as JSON by default; null if it is.</summary>
    public static string? FindObstacle(Type type)
    {
        try
        {
            return InfoOf(type).Kind == JsonTypeInfoKind.None ? "no column type matches" : FindLoss(type, []);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            return $"it has no form in JSON ({failure.Message.TrimEnd('.')})";
        }
    }

    /// <summary>Returns the name under which a member is stored; null if it is not stored as a plain value of its type.</summary>
    public static string? NameOf(Type owner, MemberInfo member) => InfoOf(owner).Properties.FirstOrDefault(property =>
        property is { Get: not null, CustomConverter: null, NumberHandling: null, ShouldSerialize: null, IsExtensionData: false }
        && IsRestored(property) && property.AttributeProvider is MemberInfo stored && stored.HasSameMetadataDefinitionAs(member))?.Name;

    private static JsonTypeInfo InfoOf(Type type) => JsonSerializerOptions.Web.GetTypeInfo(type);

    private static bool IsRestored(JsonPropertyInfo property) => property is not { Set: null, AssociatedParameter: null };

    private static void RefuseDerived(JsonTypeInfo info)
    {
        if (info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, Type.IsSealed: false })
        {
            info.OnSerializing += value =>
            {
                if (value.GetType() != info.Type)
                {
                    throw new NotSupportedException(
                        $"JSON would store a {value.GetType().Name} as a {info.Type.Name}; add [JsonDerivedType] to {info.Type.Name}");
                }
            };
        }
    }

    private static string? FindLoss(Type type, HashSet<Type> seen)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!seen.Add(type))
        {
            return null;
        }

        var info = InfoOf(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Object => FindLossOfObject(info, seen),
            JsonTypeInfoKind.None => type == typeof(object) ? "an object is read as a JsonElement" : null,
            _ => IsStack(type) ? "a stack is read in the opposite order" : FindLossOfCollection(info, seen),
        };
    }

    // Only a reading shows whether JSON can create a collection. If it cannot, this throws.
    private static string? FindLossOfCollection(JsonTypeInfo info, HashSet<Type> seen)
    {
        JsonSerializer.Deserialize(info.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", info);
        return FindLoss(info.ElementType!, seen);
    }

    private static string? FindLossOfObject(JsonTypeInfo info, HashSet<Type> seen)
    {
        var type = info.Type;
        var derived = info.PolymorphismOptions?.DerivedTypes.Select(static one => one.DerivedType).ToList() ?? [];
        if (type.IsAbstract ? derived.Count == 0 : info.CreateObject is null && info.ConstructorAttributeProvider is null)
        {
            return $"JSON cannot create a {type.Name}";
        }

        if (type.Namespace?.Split('.')[0] == "System"
            && !(type.IsGenericType && type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>)))
        {
            return $"JSON does not keep the value of a {type.Name}";
        }

        var stored = info.Properties.Where(static property => property.Get is not null).ToList();
        return FindLostField(type, stored) is { } field
            ? $"JSON would lose {type.Name}.{field.Name.Split('<', '>').First(static part => part.Length > 0)}, which must be a property "
                + "with a public setter"
            : stored.Where(static one => one.CustomConverter is null).Select(static one => one.PropertyType).Concat(derived)
                .Select(one => FindLoss(one, seen)).FirstOrDefault(static loss => loss is not null);
    }

    // A private field may belong to any property that is written by hand. It counts as kept only if all properties are restored.
    private static FieldInfo? FindLostField(Type type, List<JsonPropertyInfo> stored)
    {
        var restored = stored.Where(IsRestored).Select(static one => one.AttributeProvider).OfType<MemberInfo>().ToList();
        var lost = type.GetFields(Members | BindingFlags.DeclaredOnly).FirstOrDefault(field =>
        {
            var property = Array.Find(type.GetProperties(Members), one => field.Name == $"<{one.Name}>k__BackingField");
            var member = property ?? (MemberInfo)field;
            return !member.IsDefined(typeof(JsonIgnoreAttribute)) && !restored.Exists(member.HasSameMetadataDefinitionAs)
                && (property is not null || field.IsPublic || restored.Count == 0 || restored.Count < stored.Count);
        });
        return lost ?? (type.BaseType is { } parent ? FindLostField(parent, stored) : null);
    }

    private static bool IsStack(Type type) =>
        type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true
        && type.Name.Contains("Stack", StringComparison.Ordinal);
}
