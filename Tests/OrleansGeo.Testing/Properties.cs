using FsCheck;

namespace OrleansGeo.Testing;

/// <summary>The settings of FsCheck, which would otherwise choose a new seed in every run.</summary>
public static class Properties
{
    private const ulong Gamma = 0x9E3779B97F4A7C15; // The step of FsCheck's generator, which must be odd.

    /// <summary>Returns the settings for a property that usually checks this many cases.</summary>
    public static Config Cases(int usual) =>
        Config.QuickThrowOnFailure.WithMaxTest(usual * TestSeeds.Factor).WithReplay(TestSeeds.First, Gamma).WithQuietOnSuccess(true);
}
