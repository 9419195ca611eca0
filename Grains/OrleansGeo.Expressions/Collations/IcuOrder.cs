using System.Collections.Concurrent;
using System.Text;
using ICU4N.Globalization;
using ICU4N.Text;

namespace OrleansGeo.Expressions;

/// <summary>ICU's root order with some settings. The library is loaded when it is first needed.</summary>
internal sealed class IcuOrder : TextOrder
{
    /// <summary>The version that the library reports for its root order. It must change whenever a sort key changes.</summary>
    public const string Version = "153.80";

    // The settings have fewer than a thousand combinations.
    private static readonly ConcurrentDictionary<(IcuSettings, bool), IcuOrder> s_orders = [];

    private static readonly Lazy<string?> s_loadFailure = new(Load);

    // A collator has buffers, and a shared one would lock them for each comparison.
    [ThreadStatic]
    private static Dictionary<IcuOrder, RuleBasedCollator>? s_collators;

    private readonly IcuSettings _settings;

    private IcuOrder(IcuSettings settings, bool isDeterministic) => (_settings, IsDeterministic) = (settings, isDeterministic);

    /// <summary>Says why the library cannot be used in this process; null if it can.</summary>
    public static string? LoadFailure => s_loadFailure.Value;

    /// <summary>The locale without a language.</summary>
    /// <exception cref="SqlException">There is a <see cref="LoadFailure"/>.</exception>
    public static UCultureInfo Root
    {
        get
        {
            RequireLibrary();
            return UCultureInfo.InvariantCulture;
        }
    }

    public override bool IsDeterministic { get; }

    private RuleBasedCollator OwnCollator =>
        (s_collators ??= []).TryGetValue(this, out var collator) ? collator : s_collators[this] = CreateCollator();

    public static IcuOrder Of(IcuSettings settings, bool isDeterministic) =>
        s_orders.GetOrAdd((settings, isDeterministic), static key => new(key.Item1, key.Item2));

    /// <summary>Fails if there is a <see cref="LoadFailure"/>.</summary>
    public static void RequireLibrary()
    {
        if (LoadFailure is { } why)
        {
            throw new SqlException(SqlStates.WrongObjectState, why);
        }
    }

    public override int Compare(ReadOnlyMemory<char> left, ReadOnlyMemory<char> right) => left.Span.SequenceEqual(right.Span) ? 0
        : CompareInIcu(left, right) is var order && order == 0 && IsDeterministic ? CodePoints.Compare(left.Span, right.Span)
        : order;

    public override int Hash(ReadOnlySpan<char> text)
    {
        if (IsDeterministic)
        {
            return string.GetHashCode(text, StringComparison.Ordinal);
        }

        var hash = default(HashCode);
        hash.AddBytes(KeyOf(text.ToString()));
        return hash.ToHashCode();
    }

    /// <summary>Returns the sort key of a text, without the zero that ends each.</summary>
    public byte[] KeyOf(string text) => OwnCollator.GetCollationKey(text).ToByteArray()[..^1];

    // A program that hosts a node chooses the versions of its packages itself.
    private static string? Load()
    {
        try
        {
            var found = Collator.GetInstance(UCultureInfo.InvariantCulture).GetVersion();
            return $"{found.Major}.{found.Minor}" == Version ? null
                : $"this build needs the collations of ICU in the version {Version}, but its package ICU4N has {found}";
        }
        catch (TypeInitializationException error)
        {
            return $"the collations of ICU cannot be loaded ({error.GetBaseException().Message.ReplaceLineEndings(" ")}); "
                + "a program with InvariantGlobalization must set PredefinedCulturesOnly to false";
        }
    }

    // The library's shortcut for Latin texts is wrong for letters that expand, such as ß. Its keys are right, and indexes follow them.
    private int CompareInIcu(ReadOnlyMemory<char> left, ReadOnlyMemory<char> right) => Ascii.IsValid(left.Span) && Ascii.IsValid(right.Span)
        ? OwnCollator.Compare(left, right)
        : KeyOf(left.ToString()).AsSpan().SequenceCompareTo(KeyOf(right.ToString()));

    private RuleBasedCollator CreateCollator()
    {
        var collator = (RuleBasedCollator)Collator.GetInstance(Root).CloneAsThawed();
        collator.Strength = _settings.Levels > IcuSettings.LevelsMax ? CollationStrength.Identical
            : (CollationStrength)(_settings.Levels - 1);
        collator.IsNumericCollation = _settings.ReadsNumbers;
        collator.IsCaseLevel = _settings.HasCaseLevel;
        collator.IsFrenchCollation = _settings.ReversesAccents;
        collator.IsAlternateHandlingShifted = _settings.ShiftsPunctuation;
        collator.Decomposition = _settings.Normalizes ? NormalizationMode.CanonicalDecomposition : NormalizationMode.NoDecomposition;
        if (_settings.HasUpperFirst == true)
        {
            collator.IsUpperCaseFirst = true;
        }
        else if (_settings.HasUpperFirst == false)
        {
            collator.IsLowerCaseFirst = true;
        }

        return collator;
    }
}
