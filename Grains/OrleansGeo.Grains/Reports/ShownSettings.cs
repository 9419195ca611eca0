using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using OrleansGeo.Ranges;
using OrleansGeo.Reports;

namespace OrleansGeo.Grains;

/// <summary>
/// Lists the settings of a node without its secrets. Numbers and switches are shown. A text is hidden unless it is listed here, so that a
/// new setting cannot reveal a secret.
/// </summary>
internal static class ShownSettings
{
    private const string Hidden = "(hidden)";

    private static readonly string[] s_harmlessTexts =
        ["Name", "Region", "Zone", "Data", "Address", "HttpAddress", "LogFormat", "LogLevel", "ServiceId"];

    /// <summary>Returns the settings of the host, if it has any, those of the engine, and the versions of the software below it.</summary>
    public static ImmutableArray<NodeSetting> Of(GeoNodeSettings? host, NodeOptions engine) =>
    [
        .. host is null ? [] : List(host, host.NameOf),
        .. List(engine, static name => $"engine.{name}"),
        new("runtime", RuntimeInformation.FrameworkDescription),
        new("system", $"{RuntimeInformation.OSDescription}, {RuntimeInformation.ProcessArchitecture}"),
    ];

    // A group of settings is a type of the same assembly.
    private static IEnumerable<NodeSetting> List(object settings, Func<string, string> nameOf) => settings.GetType()
        .GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(static property => property.CanWrite)
        .OrderBy(static property => property.Name, StringComparer.Ordinal).SelectMany(property =>
            property.PropertyType.IsClass && property.PropertyType.Assembly == settings.GetType().Assembly
            && property.GetValue(settings) is { } group
                ? List(group, nameOf)
                : [new(nameOf(property.Name), Show(property.Name, property.GetValue(settings)))]);

    private static string? Show(string name, object? value) => value switch
    {
        null or "" => null,
        bool isSet => isSet ? "true" : "false",
        int or long or double => Convert.ToString(value, CultureInfo.InvariantCulture),
        string text => s_harmlessTexts.Contains(name) ? text : Hidden,
        IEnumerable items => items.Cast<object>().Any() ? string.Join(", ", items.Cast<object>().Select(static _ => Hidden)) : null,
        _ => Hidden,
    };
}
