using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The assemblies, types and members that an assembly uses, according to its metadata.</summary>
public sealed record AssemblyUse(IReadOnlyList<string> Assemblies, IReadOnlyList<string> Types, IReadOnlyList<string> Members)
{
    public static AssemblyUse Read(string path)
    {
        using var file = File.OpenRead(path);
        using var image = new PEReader(file);
        var metadata = image.GetMetadataReader();
        return new(
            [.. metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name))],
            [.. metadata.TypeReferences.Select(handle => NameOf(metadata, handle))],
            [.. metadata.MemberReferences.Select(handle => MemberOf(metadata, handle)).OfType<string>()]);
    }

    private static string NameOf(MetadataReader metadata, TypeReferenceHandle handle)
    {
        var type = metadata.GetTypeReference(handle);
        var name = metadata.GetString(type.Name);
        return type.ResolutionScope.Kind == HandleKind.TypeReference
            ? NameOf(metadata, (TypeReferenceHandle)type.ResolutionScope) + "." + name
            : metadata.GetString(type.Namespace) + "." + name;
    }

    // Members of constructed generic types have no name here. Their generic type is among the type references.
    private static string? MemberOf(MetadataReader metadata, MemberReferenceHandle handle)
    {
        var member = metadata.GetMemberReference(handle);
        return member.Parent.Kind == HandleKind.TypeReference
            ? NameOf(metadata, (TypeReferenceHandle)member.Parent) + "." + metadata.GetString(member.Name)
            : null;
    }
}

/// <summary>The allowed references between projects.</summary>
public static class AllowedReferences
{
    private const string Own = "OrleansGeo.";

    /// <summary>The projects that each project may reference. Every product project must be listed.</summary>
    public static readonly IReadOnlyDictionary<string, string[]> Allowed = new Dictionary<string, string[]>
    {
        ["Primitives"] = [],
        ["Security"] = [],
        ["Generators"] = [],
        ["Abstractions"] = ["Primitives"],
        ["Consensus"] = ["Primitives"],
        ["Transactions"] = ["Primitives"],
        ["Placement"] = ["Primitives", "Abstractions"],
        ["Storage"] = ["Primitives"],
        ["Expressions"] = ["Primitives"],
        ["Sql.Planning"] = ["Primitives", "Expressions"],
        ["Sql.Execution"] = ["Primitives", "Expressions", "Sql.Planning"],
        ["Sql.Procedures"] = ["Primitives", "Expressions", "Sql.Planning"],
        ["Protocol"] = ["Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Expressions"],

        // Ranges and Localities must not reference each other.
        ["Ranges"] = ["Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Protocol", "Storage", "Expressions"],
        ["Localities"] =
            ["Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Protocol", "Expressions", "Sql.Planning"],
        ["Schema"] =
        [
            "Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Protocol", "Localities", "Expressions", "Sql.Planning",
        ],
        ["Sql"] =
        [
            "Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Protocol", "Localities", "Expressions", "Sql.Planning",
            "Sql.Execution", "Sql.Procedures", "Schema",
        ],
        ["BackupLocations"] = ["Primitives", "Abstractions", "Protocol", "Storage"],
        ["Hosting"] =
        [
            "Primitives", "Abstractions", "Consensus", "Transactions", "Placement", "Protocol", "Ranges", "Localities", "Schema", "Storage",
            "Sql",
        ],
        ["Files"] = ["Primitives", "Abstractions"],
        ["Api"] = ["Primitives", "Abstractions", "Security", "Files"],
        ["WebConsole"] = ["Primitives", "Abstractions", "Api"],
        ["Aspire"] = ["Abstractions", "Grains", "Api", "WebConsole"],
        ["Membership"] = ["Primitives"],
        ["Client"] = ["Primitives", "Abstractions", "Tables"],
        ["Cli"] = ["Primitives", "Abstractions", "Client", "Files"],
        ["GrainInterfaces"] = ["Primitives", "Abstractions"],
        ["Tables"] = ["Primitives", "Abstractions"],
        ["Sdk"] = ["Primitives", "Abstractions", "GrainInterfaces", "Tables", "Client", "Security"],
        ["Grains"] = ["Primitives", "Abstractions", "GrainInterfaces", "Protocol", "Ranges", "Hosting", "Storage", "BackupLocations"],
        ["Clustering"] = ["Primitives", "GrainInterfaces", "Membership"],
        ["Demo"] =
        [
            "Primitives", "Abstractions", "Storage", "Protocol", "Ranges", "Hosting", "Grains", "Membership", "Clustering", "Api",
            "WebConsole", "BackupLocations",
        ],
        ["Silo"] =
        [
            "Primitives", "Abstractions", "GrainInterfaces", "Protocol", "Ranges", "Hosting", "Storage", "Grains", "Api", "WebConsole",
            "Sdk", "Membership", "Clustering", "Security", "Demo",
        ],
        ["Samples.Client"] = ["Abstractions", "Tables", "Client"],
        ["Samples.Shop"] = ["Primitives", "Abstractions", "Tables", "Client"],
        ["Samples.EfCore"] = [],
        ["Samples.Walks"] = ["Tables", "Sdk"],
        ["Samples.AppHost"] = ["Aspire", "Samples.Walks"],
        ["Samples.OwnSilo"] = ["Abstractions", "Tables", "Sdk", "Grains", "Clustering", "Api", "WebConsole"],
    };

    // All other projects must run without Orleans. Those for Aspire get its code generator from Grains.
    private static readonly string[] s_mayUseOrleans =
        ["GrainInterfaces", "Sdk", "Grains", "Clustering", "Demo", "Silo", "Aspire", "Samples.AppHost", "Samples.OwnSilo", "Samples.Walks"];

    /// <summary>True for the packages and assemblies of Orleans itself.</summary>
    public static bool IsOrleans(string name) =>
        name.StartsWith("Orleans.", StringComparison.Ordinal) || name.StartsWith("Microsoft.Orleans", StringComparison.Ordinal);

    /// <summary>Returns the forbidden references of a product project, from its project file or its metadata.</summary>
    public static IEnumerable<string> Check(string project, IEnumerable<string> references)
    {
        var name = Short(project);
        if (!Allowed.TryGetValue(name, out var allowed))
        {
            return [$"{project} has no entry in AllowedReferences"];
        }

        return references.Where(reference => IsForbidden(name, allowed, reference))
            .Select(reference => $"{project} must not reference {reference}");
    }

    private static bool IsForbidden(string name, string[] allowed, string reference) =>
        IsOrleans(reference)
            ? !s_mayUseOrleans.Contains(name)
            : reference.StartsWith(Own, StringComparison.Ordinal) && !allowed.Contains(Short(reference));

    private static string Short(string name) => name.StartsWith(Own, StringComparison.Ordinal) ? name[Own.Length..] : name;
}

/// <summary>Checks an assembly against a ban list of <c>eng/</c>.</summary>
public sealed class BanList(string text)
{
    // Only some overloads are banned. The analyzer distinguishes them, this test does not.
    private static readonly string[] s_notEveryOverload = ["System.Threading.Tasks.Task.Delay"];

    private readonly List<string> _lines = [.. text.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0)];

    /// <summary>Entries that do not name a replacement.</summary>
    public IEnumerable<string> WithoutReplacement => _lines.Where(line => line.IndexOf(';') is var at && (at < 0 || at > line.Length - 10));

    /// <summary>Returns the banned types and members that the assembly uses.</summary>
    public IEnumerable<string> Check(string project, AssemblyUse use) =>
        _lines.SelectMany(line => Uses(line[2..].Split(';')[0].Trim(), line[0], use)).Distinct().Select(used => $"{project} uses {used}");

    private static IEnumerable<string> Uses(string symbol, char kind, AssemblyUse use) => kind switch
    {
        'N' => use.Types.Where(type => type.StartsWith(symbol + ".", StringComparison.Ordinal)),
        'T' => use.Types.Where(type => type == symbol),
        'P' => use.Members.Where(member => member == Getter(symbol)),
        'M' => use.Members.Where(member => member == Method(symbol) && !s_notEveryOverload.Contains(member)),
        _ => [$"a ban list with an entry of unknown kind '{kind}'"],
    };

    private static string Getter(string symbol) => symbol.Insert(symbol.LastIndexOf('.') + 1, "get_");

    private static string Method(string symbol) => symbol.Split('(')[0].Split("``")[0];
}
