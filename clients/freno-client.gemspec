# frozen_string_literal: true

# The same as freno.gemspec under the gem's earlier name, for the Gemfiles that have that name.
Gem::Specification.new do |gem|
  gem.name = "freno-client"
  gem.version = File.read(File.join(__dir__, "ruby/freno.rb"))[/VERSION = "(.*)"/, 1]
  gem.summary = "Has a job ask freno before it writes"
  gem.authors = ["freno"]
  gem.license = "Apache-2.0"
  gem.required_ruby_version = ">= 2.7"
  gem.files = ["ruby/freno.rb", "ruby/sig/freno.rbs"]
  gem.require_paths = ["ruby"]
  gem.metadata["rubygems_mfa_required"] = "true"
end
