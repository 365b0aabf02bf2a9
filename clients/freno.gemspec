# frozen_string_literal: true

# Bundler looks for this file in the top folder of a git repository and in those just below, not beside freno.rb.
Gem::Specification.new do |gem|
  gem.name = "freno"
  gem.version = File.read(File.join(__dir__, "ruby/freno.rb"))[/VERSION = "(.*)"/, 1]
  gem.summary = "Has a job ask freno before it writes"
  gem.authors = ["freno"]
  gem.license = "Apache-2.0"
  gem.required_ruby_version = ">= 2.7"
  gem.files = ["ruby/freno.rb", "ruby/sig/freno.rbs"]
  gem.require_paths = ["ruby"]
  gem.metadata["rubygems_mfa_required"] = "true"
end
